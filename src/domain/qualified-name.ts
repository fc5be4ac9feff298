/**
 * Qualified names identify a service or a config entry across namespaces in one string: `web` in the default namespace,
 * and `team/web` in another. The mesh uses them internally; requests and replies have separate fields.
 *
 * A name of the default namespace that contains a slash becomes `default/a/b`, so no name can pose as another's.
 */

/** A name with its lower-case namespace, which is absent or "" for the default one. */
export interface NameInNamespace {
  readonly Name: string;
  readonly Namespace?: string | undefined;
}

/** Matches every name of a namespace, or every namespace. */
const wildcard = "*";

/** An empty name stays empty. */
export function qualify(namespace: string | undefined, name: string): string {
  if (name === "") return name;
  const folded = namespace ? namespace.toLowerCase().replaceAll("/", "%2f") : "default";
  return folded === "default" && !name.includes("/") ? name : `${folded}/${name}`;
}

export function joinName({ Namespace, Name }: NameInNamespace): string {
  return qualify(Namespace, Name);
}

export function splitQualified(qualified: string): { readonly Name: string; readonly Namespace?: string } {
  const [Name, Namespace] = [localName(qualified), namespacePart(qualified)];
  return Namespace === "" ? { Name } : { Name, Namespace };
}

export function localName(qualified: string): string {
  return qualified.slice(qualified.indexOf("/") + 1);
}

/** Returns "" for the default namespace. */
export function namespacePart(qualified: string): string {
  const at = qualified.indexOf("/");
  return at < 0 || qualified.startsWith("default/") ? "" : qualified.slice(0, at);
}

/** Returns the namespace as SNIs, SPIFFE IDs and requests spell it. */
export function spelledNamespace(qualified: string): string {
  return namespacePart(qualified) || "default";
}

export function isWildcardName(qualified: string): boolean {
  return localName(qualified) === wildcard;
}

/** Returns the wildcard of a name's namespace. */
export function wildcardOf(qualified: string): string {
  return qualify(namespacePart(qualified), wildcard);
}

/** Returns the distinct names by which an intention can match a service, the most specific first. */
export function patternsOf(qualified: string): readonly string[] {
  return [...new Set([qualified, wildcardOf(qualified), `${wildcard}/${wildcard}`])];
}

/** Sorts by namespace, the default one first, and then by name. */
export function byQualifiedName(a: string, b: string): number {
  const part = namespacePart(a) === namespacePart(b) ? localName : namespacePart;
  return part(a) < part(b) ? -1 : Number(a !== b);
}
