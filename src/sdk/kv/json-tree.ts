/** A JSON document as a tree, which links a parser's result to the stored text. */

export interface JsonNode {
  readonly kind: "list" | "object" | "scalar";
  /** The JSON with each number's own digits. */
  readonly source: string;
  /** The JSON as JavaScript reads it. */
  readonly text: string;
  /** The JavaScript object or array, which may have changed since. */
  readonly object: object | undefined;
  /** By name or index. */
  readonly children: ReadonlyMap<string, JsonNode>;
  /** The stored value that the parser made this one from. */
  stored?: JsonNode;
  /** The stored fields that the parser dropped; "unknown" for an element whose stored one is uncertain. */
  dropped?: readonly (readonly [string, JsonNode])[] | "unknown";
}

const noChildren: ReadonlyMap<string, JsonNode> = new Map();

const keepDigits = (_: string, value: unknown, context?: { source?: string }): unknown =>
  typeof value === "number" ? JSON.rawJSON(context?.source ?? "") : value;

export function toTree(value: unknown, json: string): JsonNode {
  return toNode(value, JSON.parse(json, keepDigits));
}

function toNode(value: unknown, json: unknown): JsonNode {
  if (typeof json !== "object" || json === null || JSON.isRawJSON(json)) {
    const source = JSON.stringify(json);
    const text = JSON.isRawJSON(json) ? JSON.stringify(Number(source)) : source;
    return { kind: "scalar", source, text, object: undefined, children: noChildren };
  }

  const kind = Array.isArray(json) ? "list" : "object";
  const object = typeof value === "object" && value !== null ? value : undefined;
  const entries = Object.entries(json).map(
    ([name, one]) => [name, toNode(object && Reflect.get(object, name), one)] as const,
  );
  const join = (form: "source" | "text"): string =>
    joinJson(
      kind,
      entries.map(([name, one]) => [name, one[form]]),
    );
  return { kind, source: join("source"), text: join("text"), object, children: new Map(entries) };
}

export function joinJson(kind: JsonNode["kind"], entries: readonly (readonly [string, string])[]): string {
  if (kind === "list") return `[${entries.map(([, json]) => json).join(",")}]`;
  return `{${entries.map(([name, json]) => `${JSON.stringify(name)}:${json}`).join(",")}}`;
}

export function walk(node: JsonNode): JsonNode[] {
  const nodes = [node];
  for (const { children } of nodes) for (const child of children.values()) nodes.push(child);
  return nodes;
}

/** Sets `stored` and `dropped` throughout `root`, the parser's result. */
export function linkToStored(root: JsonNode, storedRoot: JsonNode): void {
  const byObject = new Map(walk(storedRoot).map((node) => [node.object, node]));
  byObject.delete(undefined);

  const link = (seen: JsonNode, place: JsonNode | undefined): void => {
    const stored = byObject.get(seen.object) ?? (place?.kind === seen.kind ? place : undefined);
    if (stored !== undefined) seen.stored = stored;
    if (stored?.kind === "object" && !(seen.object instanceof Map)) {
      // The parser has deleted a field that its argument no longer has.
      seen.dropped = [...stored.children].filter(
        ([name]) => !seen.children.has(name) && Object.hasOwn(stored.object ?? {}, name),
      );
    }

    const places =
      stored?.kind === "list" && stored.text !== seen.text
        ? matchStored(seen, stored, byObject)
        : stored?.children;
    for (const [name, child] of seen.children) link(child, places?.get(name));
  };
  link(root, storedRoot);
}

/** A parser may sort, filter and convert elements. Only the values that it passes on unchanged identify them. */
function matchStored(
  seen: JsonNode,
  stored: JsonNode,
  byObject: ReadonlyMap<object | undefined, JsonNode>,
): Map<string, JsonNode> {
  const before = [...stored.children.values()].map((node) => ({ node, leaves: leavesOf(node) }));
  const after = [...seen.children].map(([name, node]) => ({ name, node, leaves: leavesOf(node) }));
  const [storedLeaves, seenLeaves] = [
    before.flatMap(({ leaves }) => leaves),
    after.flatMap(({ leaves }) => leaves),
  ];
  const known = new Set(storedLeaves.map(({ field }) => field));
  const shown = new Set(seenLeaves.map(({ path }) => path));
  const converted = new Set(seenLeaves.filter(({ field }) => !known.has(field)).map(({ path }) => path));
  const keyOf = ({ leaves }: { leaves: readonly Leaf[] }): string =>
    leaves
      .flatMap(({ path, field }) => (shown.has(path) && !converted.has(path) ? field : []))
      .toSorted()
      .join();

  const dropsFields = storedLeaves.some(({ path }) => !shown.has(path));
  const candidates = Map.groupBy(before, keyOf);
  const places = new Map<string, JsonNode>();
  for (const [key, group] of Map.groupBy(after, keyOf)) {
    const found = candidates.get(key) ?? [];
    const isCertain =
      (found.length === group.length && new Set(group.map(({ node }) => node.text)).size === 1) ||
      new Set(found.map(({ node }) => node.source)).size === 1;
    for (const [at, { name, node }] of group.entries()) {
      const match = isCertain ? (found[at] ?? found[0]) : undefined;
      if (match !== undefined) places.set(name, match.node);
      else if (dropsFields && node.kind !== "scalar" && !byObject.has(node.object)) node.dropped = "unknown";
    }
  }
  return places;
}

interface Leaf {
  readonly path: string;
  /** The path with the value. */
  readonly field: string;
}

/** The elements of a list share a path, since their order may differ. */
function leavesOf(node: JsonNode, path = ""): Leaf[] {
  if (node.kind === "scalar") return [{ path, field: `${path}=${node.text}` }];
  const step = (name: string): string => (node.kind === "list" ? "[]" : JSON.stringify(name));
  return [...node.children].flatMap(([name, child]) => leavesOf(child, path + step(name)));
}
