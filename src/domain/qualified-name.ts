/**
 * Builds and splits every spelling of a name in a namespace. Requests and replies have separate fields instead.
 *
 *     qualified name   team/web                 services and config entries in the mesh
 *     qualified ID     U+DFFF team U+DFFF web   keys in memory, which may hold any text
 *     method           KVS.Get@team             the header of an RPC
 *     scope prefix     U+0100 team/             watch topics and keys, which are matched by prefix
 *     shared key       KEY NUL U+D800           a row of the default namespace among those of another
 *
 * The default namespace adds nothing, except that its qualified name `a/b` becomes `default/a/b`, so that it cannot
 * pose as another's.
 */

/** A name with its lower-case namespace, which is absent or "" for the default one. */
export interface NameInNamespace {
  readonly Name: LocalName;
  readonly Namespace?: string | undefined;
}

declare const spelling: unique symbol;

/**
 * Accepts a literal or other plain string, but no string of another spelling. Declaring a name as `string` drops the
 * check, so signatures use these types, and structs use the codec `bareName`.
 */
type Spelled<Spelling extends string> = string & { readonly [spelling]?: Spelling };

export type LocalName = Spelled<"local">;
export type QualifiedName = Spelled<"name">;
export type QualifiedId = Spelled<"id">;

/** A split name, whose default namespace is "". */
type SplitName = NameInNamespace & { readonly Namespace: string };

/** Matches every name of a namespace, or every namespace. */
const wildcard = "*";

/** An empty name stays empty. */
export function qualify(namespace: string | undefined, name: LocalName): QualifiedName {
  if (name === "") return "";
  const folded = namespace ? namespace.toLowerCase().replaceAll("/", "%2f") : "default";
  return folded === "default" && !name.includes("/") ? (name as string) : `${folded}/${name}`;
}

export function joinName({ Namespace, Name }: NameInNamespace): QualifiedName {
  return qualify(Namespace, Name);
}

export function splitQualified(qualified: QualifiedName): {
  readonly Name: LocalName;
  readonly Namespace?: string;
} {
  const [Name, Namespace] = [localName(qualified), namespacePart(qualified)];
  return Namespace === "" ? { Name } : { Name, Namespace };
}

export function localName(qualified: QualifiedName): LocalName {
  return qualified.slice(qualified.indexOf("/") + 1);
}

/** Returns "" for the default namespace. */
export function namespacePart(qualified: QualifiedName): string {
  const at = qualified.indexOf("/");
  return at < 0 || qualified.startsWith("default/") ? "" : qualified.slice(0, at);
}

/** Returns the namespace as SNIs, SPIFFE IDs and requests spell it. */
export function spelledNamespace(qualified: QualifiedName): string {
  return namespacePart(qualified) || "default";
}

/** Parses a service's name as peers exchange it: `web` or `default/team/web`. */
export function parseResourceName(name: string): QualifiedName {
  const [, namespace = "", local = name] = /^default\/([a-z0-9-]+)\/(.+)$/su.exec(name) ?? [];
  return qualify(namespace, local);
}

export function isWildcardName(qualified: QualifiedName): boolean {
  return localName(qualified) === wildcard;
}

/** Returns the wildcard of a name's namespace. */
export function wildcardOf(qualified: QualifiedName): QualifiedName {
  return qualify(namespacePart(qualified), wildcard);
}

/** Returns the distinct names by which an intention can match a service, the most specific first. */
export function patternsOf(qualified: QualifiedName): readonly QualifiedName[] {
  return [...new Set([qualified, wildcardOf(qualified), `${wildcard}/${wildcard}`])];
}

/** Sorts by namespace, the default one first, and then by name. */
export function byQualifiedName(a: QualifiedName, b: QualifiedName): number {
  const part = namespacePart(a) === namespacePart(b) ? localName : namespacePart;
  return part(a) < part(b) ? -1 : Number(a !== b);
}

/** A lone surrogate, which no decoded string contains. */
const idMark = "\udfff";

export function qualifiedId(namespace: string | undefined, id: LocalName): QualifiedId {
  return namespace ? idMark + namespace + idMark + id : (id as string);
}

export function splitQualifiedId(qualified: QualifiedId): SplitName {
  if (!qualified.startsWith(idMark)) return { Namespace: "", Name: qualified as string };
  const end = qualified.indexOf(idMark, 1);
  return { Namespace: qualified.slice(1, end), Name: qualified.slice(end + 1) };
}

export function qualifiedMethod(namespace: string, method: LocalName): Spelled<"method"> {
  return `${method}@${namespace}`;
}

/** Omits the namespace if the header names none. */
export function splitQualifiedMethod(text: Spelled<"method">): NameInNamespace {
  const at = text.indexOf("@");
  return at < 0 ? { Name: text as string } : { Name: text.slice(0, at), Namespace: text.slice(at + 1) };
}

/** KV keys are byte strings, so none contains it. */
const scopeMark = "\u0100";

/** The prefix of no namespace. */
export const hiddenScopePrefix = `${scopeMark}/`;

export function scopePrefix(namespace: string): Spelled<"scope"> {
  return namespace === "" ? "" : `${scopeMark}${namespace}/`;
}

export function hasScopePrefix(text: Spelled<"scope">): boolean {
  return text[0] === scopeMark;
}

const sharedMark = "\u0000\ud800";

/** Tells a node's check apart from a service's check with the same ID, in the changes of a namespace. */
export function sharedKey(key: LocalName): Spelled<"shared"> {
  return key + sharedMark;
}

/** Returns the owner and the row key of a key in the changes of `namespace`. */
export function splitSharedKey(namespace: string, key: Spelled<"shared">): SplitName {
  return namespace !== "" && key.endsWith(sharedMark)
    ? { Namespace: "", Name: key.slice(0, -sharedMark.length) }
    : { Namespace: namespace, Name: key as string };
}
