/** A JSON document as a tree that keeps the stored digits of its numbers. */

export interface JsonNode {
  readonly kind: "list" | "object" | "scalar";
  /** The JSON with each number's own digits. */
  readonly source: string;
  /** A scalar's JSON as JavaScript reads it. Lists and objects have equal ones if they read the same. */
  readonly text: string;
  /** The JavaScript object or array, which may have changed since. */
  readonly object: object | undefined;
  /** By name or index. */
  readonly children: ReadonlyMap<string, JsonNode>;
  /** The stored value that the parser made this one from. */
  stored?: JsonNode;
  /** The stored fields that the parser dropped; "unknown" for a filtered list or an uncertain element. */
  dropped?: readonly (readonly [string, JsonNode])[] | "unknown";
}

/** A value before and after its change. */
export interface Revision {
  readonly seen: JsonNode;
  readonly wanted: JsonNode;
}

export function hasDropped({ dropped = [] }: JsonNode): boolean {
  return dropped === "unknown" || dropped.length > 0;
}

/** Tests whether the parser has left out elements of a list. */
export function isFiltered({ dropped, stored }: JsonNode): boolean {
  return dropped === "unknown" && stored !== undefined;
}

/** Tests whether a value is a Map or a Set whose entries JSON omits. */
export function isCollection(value: unknown): value is Map<unknown, unknown> | Set<unknown> {
  return (value instanceof Map || value instanceof Set) && !("toJSON" in value);
}

/** Tests whether `JSON.stringify` meets such a Map or Set in `value`. A replacer takes several times as long. */
export function holdsCollection(value: unknown, key = ""): boolean {
  if (typeof value !== "object" || value === null) return false;
  const form = jsonFormOf(key, value) as Record<string, unknown>;
  return isCollection(form) || Object.keys(form).some((name) => holdsCollection(form[name], name));
}

function jsonFormOf(key: string, object: object): object {
  const { toJSON } = object as { toJSON?: unknown };
  return typeof toJSON === "function" ? (Object(Reflect.apply(toJSON, object, [key])) as object) : object;
}

/** Replaces each distinct text by a short name, so that a nested value is not copied at each level. */
export type Intern = (text: string) => string;

export function newIntern(): Intern {
  const names = new Map<string, string>();
  return (text) => {
    if (!names.has(text)) names.set(text, `#${names.size}`);
    return names.get(text) ?? "";
  };
}

const noChildren: ReadonlyMap<string, JsonNode> = new Map();

const keepDigits = (_: string, value: unknown, context?: { source?: string }): unknown =>
  typeof value === "number" ? JSON.rawJSON(context?.source ?? "") : value;

/** Removes the white space of valid JSON, and keeps the digits of its numbers. */
export function compact(json: string): string {
  return JSON.stringify(JSON.parse(json, keepDigits));
}

/** Only trees of one `intern` are comparable. */
export function toTree(value: unknown, json: string, intern: Intern): JsonNode {
  return toNode(["", value], JSON.parse(json, keepDigits), intern);
}

function toNode([key, value]: readonly [string, unknown], json: unknown, intern: Intern): JsonNode {
  if (typeof json !== "object" || json === null || JSON.isRawJSON(json)) {
    const source = JSON.stringify(json);
    const text = JSON.isRawJSON(json) ? JSON.stringify(Number(source)) : source;
    return { kind: "scalar", source, text, object: undefined, children: noChildren };
  }

  const kind = Array.isArray(json) ? "list" : "object";
  const object = typeof value === "object" && value !== null ? value : undefined;
  const fieldOf = newFieldReader(key, object);
  const entries = Object.entries(json).map(
    ([name, one]) => [name, toNode([name, fieldOf(name)], one, intern)] as const,
  );
  const join = (part: "source" | "text"): string =>
    joinJson(
      kind,
      entries.map(([name, one]) => [name, one[part]]),
    );
  return { kind, source: join("source"), text: intern(join("text")), object, children: new Map(entries) };
}

/** Reads an object's fields, and those that only its `toJSON` has. Its own come first, since `toJSON` may copy them. */
function newFieldReader(key: string, object: object = {}): (name: string) => unknown {
  const form = jsonFormOf(key, object);
  return (name): unknown => Reflect.get(object, name) ?? Reflect.get(form, name);
}

/** Copies a tree, with the objects that `value` has in the same places. */
export function withObjectsOf(value: unknown, node: JsonNode, key = ""): JsonNode {
  if (node.kind === "scalar") return node;
  const object = typeof value === "object" && value !== null ? value : undefined;
  const fieldOf = newFieldReader(key, object);
  const entries = node.children
    .entries()
    .map(([name, child]) => [name, withObjectsOf(fieldOf(name), child, name)] as const);
  return { ...node, object, children: new Map(entries) };
}

/** Concatenates instead of joining, since runtimes then share the parts. */
export function joinJson(kind: JsonNode["kind"], entries: readonly (readonly [string, string])[]): string {
  let body = "";
  for (const [at, [name, json]] of entries.entries()) {
    body += (at === 0 ? "" : ",") + (kind === "list" ? json : `${JSON.stringify(name)}:${json}`);
  }
  return kind === "list" ? `[${body}]` : `{${body}}`;
}

export function walk(node: JsonNode): JsonNode[] {
  const nodes = [node];
  for (const { children } of nodes) for (const child of children.values()) nodes.push(child);
  return nodes;
}

/** Lists a value and its parts. The elements of a list share a path, since their order may differ. */
export function pathsOf(
  root: JsonNode,
  intern: Intern,
  { entersLists }: { entersLists: boolean },
): [string, JsonNode][] {
  const found: [string, JsonNode][] = [["", root]];
  for (const [path, { kind, children }] of found) {
    if (kind === "list" && !entersLists) continue;
    for (const [name, child] of children) {
      found.push([intern(kind === "list" ? `${path}[` : `${path}.${name}`), child]);
    }
  }
  return found;
}

/** Maps each value of the trees to its path, also those in lists. */
export function pathsIn(roots: readonly JsonNode[], intern: Intern): Map<JsonNode, string> {
  const entries = roots.flatMap((root) => pathsOf(root, intern, { entersLists: true }));
  return new Map(entries.map(([path, node]) => [node, path]));
}

export function countBy(texts: readonly string[]): Map<string, number> {
  const counts = new Map<string, number>();
  for (const text of texts) counts.set(text, (counts.get(text) ?? 0) + 1);
  return counts;
}

/** C's `%.17g` prints a double with this many digits, which read as the same double everywhere. */
const doubleDigitsMax = 17;

/** Compares significant digits, which a number's notation does not affect. */
export function isRounded({ kind, source, text }: JsonNode): boolean {
  if (kind !== "scalar" || source === text) return false;
  const [stored, read] = [source, text].map(
    (json) => /[1-9](?:\d*[1-9])?/u.exec(json.replace(/[eE].*|\./gu, ""))?.[0] ?? "",
  );
  const isDouble = source.includes(".") && text !== "null" && (stored?.length ?? 0) <= doubleDigitsMax;
  return stored !== read && !isDouble;
}

/** Returns the number that a scalar rounds to, if it is a long number or a string with a long integer. */
export function longNumberOf(node: JsonNode): number | undefined {
  const number = Number(/^"?(-?\d{16,})"?$/u.exec(node.kind === "scalar" ? node.source : "")?.[1]);
  if (Math.abs(number) > Number.MAX_SAFE_INTEGER) return number;
  return isRounded(node) ? Number(node.text) : undefined;
}

/** Tests whether the parser has converted a long number to a string, or the reverse. */
export function isConvertedNumber({ stored, text }: JsonNode): boolean {
  if (stored === undefined || stored.text === text) return false;
  const number = longNumberOf(stored);
  return number !== undefined && Number(JSON.parse(text)) === number;
}
