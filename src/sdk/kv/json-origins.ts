/**
 * Tells a copy of an object, such as `{ ...user, age }`, from a new object with the same fields.
 *
 * An owner is an object with a part that its reader cannot see. It gets a property under a symbol of its own, and so do
 * its neighbors, the other objects in the lists around it. A spread and `Object.assign` copy it, and JSON ignores
 * it. A deep comparison sees it, so a change runs with marks only if an owner is uncertain, and the values of that run
 * are never stored. `json-trace.ts` and `json-spreads.ts` check its origins.
 */
import { isRounded, newIntern, pathsIn, pathsOf, walk, type Intern, type JsonNode } from "./json-tree.ts";

/** The seen objects that each object of a change's result is, or was spread from. */
export type OriginMap = ReadonlyMap<JsonNode, readonly JsonNode[]>;

/** Returns the objects that have such a part, unless their place identifies them. */
export function findOwners(seen: JsonNode): Set<JsonNode> {
  const nodes = walk(seen);
  const byObject = Map.groupBy(nodes, ({ object }) => object);
  const holdersOfStored = (matches: (stored: JsonNode) => boolean): Set<JsonNode> =>
    holdersOf(nodes, ({ stored }) => stored?.children.values().some(matches) === true);
  const [rounded, ambiguous] = [holdersOfStored(isRounded), holdersOfStored(newTwinTest(nodes))];
  const owners = nodes.flatMap((parent) =>
    [...parent.children.values()].filter((node) =>
      needsMark(node, parent.kind === "list" ? rounded : ambiguous),
    ),
  );
  return new Set(owners.filter(({ object }) => object !== undefined && byObject.get(object)?.length === 1));
}

/** Returns the other objects in the lists that hold an owner at any depth. */
export function findNeighbors(seen: JsonNode, owners: ReadonlySet<JsonNode>): JsonNode[] {
  return [...holdersOf(walk(seen), (node) => owners.has(node))]
    .flatMap(({ kind, children }) => (kind === "list" ? [...children.values()] : []))
    .filter((node) => node.kind === "object" && !owners.has(node) && (node.dropped ?? []).length === 0);
}

/** Maps each neighbor's only spread to that neighbor, if it has the same path. Such a spread is not a new object. */
export function successorsOf(
  origins: OriginMap,
  roots: readonly JsonNode[],
  intern: Intern,
): Map<JsonNode, JsonNode> {
  const paths = pathsIn(roots, intern);
  return new Map(
    soleOrigins(origins)
      .entries()
      .filter(([node, origin]) => paths.get(node) === paths.get(origin)),
  );
}

/** Maps each object to the one origin that it alone replaces. Origins that are passed on only give it defaults. */
export function soleOrigins(origins: OriginMap): Map<JsonNode, JsonNode> {
  const claims = Map.groupBy([...origins.values()].flat(), (origin) => origin);
  const objects = new Set(origins.keys().map(({ object }) => object));
  const sole = new Map<JsonNode, JsonNode>();
  for (const [node, sources] of origins) {
    const [origin, ...others] = sources.filter(({ object }) => !objects.has(object));
    if (origin !== undefined && others.length === 0 && claims.get(origin)?.length === 1) {
      sole.set(node, origin);
    }
  }
  return sole;
}

/** Returns the further places of the objects that are also still under their seen path. */
export function secondReferences(seen: JsonNode, wanted: JsonNode): Set<JsonNode> {
  const intern = newIntern();
  const [before = [], after = []] = [seen, wanted].map((root) =>
    pathsOf(root, intern, { entersLists: true }).filter(([, { object }]) => object !== undefined),
  );
  const paths = new Map(before.map(([path, { object }]) => [object, path]));
  const { home = [], away = [] } = Object.groupBy(after, ([path, { object }]) =>
    paths.get(object) === path ? "home" : "away",
  );
  const staying = new Set(home.map(([, { object }]) => object));
  return new Set(away.flatMap(([, node]) => (staying.has(node.object) ? node : [])));
}

export class Origins {
  readonly #marked = new Map<symbol, JsonNode>();
  /** The marked objects and their known copies. */
  readonly #holders: JsonNode[] = [];

  /** A frozen object gets no mark. */
  constructor(owners: Iterable<JsonNode>) {
    for (const node of owners) {
      const mark = Symbol("origin");
      Reflect.set(node.object ?? {}, mark, true);
      this.#marked.set(mark, node);
      this.#holders.push(node);
    }
  }

  /** Returns the marked objects that each object in `wanted` is, or was copied from. */
  find(wanted: JsonNode): OriginMap {
    const origins = new Map<JsonNode, readonly JsonNode[]>();
    for (const node of walk(wanted)) {
      const found = this.#marksOf(node).flatMap((mark) => this.#marked.get(mark) ?? []);
      if (found.length === 0) continue;
      origins.set(node, found);
      this.#holders.push(node);
    }
    return origins;
  }

  /** Removes the marks from the seen objects, and from the copies that `find` has met. */
  unmark(): void {
    for (const node of this.#holders) {
      for (const mark of this.#marksOf(node)) Reflect.deleteProperty(node.object ?? {}, mark);
    }
  }

  #marksOf({ object }: JsonNode): symbol[] {
    return object === undefined
      ? []
      : Object.getOwnPropertySymbols(object).filter((one) => this.#marked.has(one));
  }
}

function needsMark(node: JsonNode, holders: ReadonlySet<JsonNode>): boolean {
  const { kind, dropped = [] } = node;
  return kind === "object" && (dropped.length > 0 || holders.has(node));
}

/** Returns a test of whether a stored number rounds to the same value as one with other digits. */
function newTwinTest(nodes: readonly JsonNode[]): (stored: JsonNode) => boolean {
  const numbers = nodes.flatMap(({ stored }) => (stored !== undefined && isRounded(stored) ? stored : []));
  const groups = Map.groupBy(numbers, ({ text }) => text).values();
  const twins = new Set(
    groups.flatMap((group) => (group.some(({ source }) => source !== group[0]?.source) ? group : [])),
  );
  return (stored) => twins.has(stored);
}

/** Returns the values that match, or hold one that does. `nodes` has parents before their children. */
export function holdersOf(nodes: readonly JsonNode[], matches: (node: JsonNode) => boolean): Set<JsonNode> {
  const found = new Set<JsonNode>();
  for (const node of nodes.toReversed()) {
    if (matches(node) || node.children.values().some((child) => found.has(child))) found.add(node);
  }
  return found;
}
