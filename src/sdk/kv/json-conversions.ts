/** Finds the stored parts that a parser hides when it filters, converts or restructures a value. */
import {
  countBy,
  isCollection,
  isFiltered,
  isRounded,
  longNumberOf,
  pathsOf,
  walk,
  type Intern,
  type JsonNode,
} from "./json-tree.ts";

/**
 * Tests whether the parser has restructured a list or an object, and shows some of its values but not all.
 * One of which it shows nothing is replaced, as by a fallback or by a number for `{ seconds }`.
 */
export function dropsWhileRestructuring(seen: JsonNode, stored: JsonNode): boolean {
  const [seenNodes, storedNodes] = [walk(seen), walk(stored)];
  const links = new Map(seenNodes.map((node) => [node.stored, node]));
  const roots = unlinkedIn(stored, links);
  if (roots.length === 0) return false;

  const made = seenNodes.filter((node) => node.stored === undefined);
  const shown = new Set(made.flatMap(textsOf));
  const originals = new Set<unknown>(storedNodes.map(({ object }) => object));
  const remaining = countReferences(stored.object);
  const copies = remaining.keys().filter((object) => !originals.has(object));
  const copied = new Set(
    copies.flatMap((object) =>
      Object.values(object ?? {})
        .filter(isScalar)
        .map(String),
    ),
  );

  return roots.some((root) => {
    const parts = [root];
    let [showsSome, hidesSome] = [false, false];
    for (const { object, children } of parts) {
      for (const child of children.values()) {
        if (child.kind !== "scalar" && !links.has(child)) parts.push(child);
        else if (links.has(child) || shown.has(textOf(child))) showsSome = true;
        // The parser has deleted the values that its argument no longer has.
        else if (!isEmpty(child)) hidesSome ||= remaining.has(object) || copied.has(textOf(child));
      }
    }
    return showsSome && hidesSome;
  });
}

/** Returns the outermost stored lists and objects that have no seen value, and that no other rule preserves. */
function unlinkedIn(root: JsonNode, links: ReadonlyMap<JsonNode | undefined, JsonNode>): JsonNode[] {
  const [nodes, found]: [JsonNode[], JsonNode[]] = [[root], []];
  for (const node of nodes) {
    const seen = links.get(node);
    if (seen === undefined) {
      if (node.kind !== "scalar") found.push(node);
      continue;
    }
    const dropped = new Set(typeof seen.dropped === "object" ? seen.dropped.map(([, one]) => one) : []);
    const isListed = node.kind === "list" && (isFiltered(seen) || !hasNewScalar(seen));
    for (const child of node.children.values()) {
      if (links.has(child) || !(isListed || dropped.has(child))) nodes.push(child);
    }
  }
  return found;
}

const hasNewScalar = ({ children }: JsonNode): boolean =>
  children.values().some(({ kind, stored }) => kind === "scalar" && stored === undefined);
const isScalar = (value: unknown): boolean => typeof value !== "object" || value === null;
const isEmpty = ({ text }: JsonNode): boolean => text === "null" || text === '""';
const textOf = ({ text }: JsonNode): string => String(JSON.parse(text));

/** Returns a scalar as text, the names of an object, or all scalars in a Map or a Set. */
function textsOf(node: JsonNode): string[] {
  if (node.kind === "scalar") return [textOf(node)];
  if (!isCollection(node.object)) return node.kind === "object" ? [...node.children.keys()] : [];
  return [...countReferences(node.object).keys()].flatMap((one) => partsOf(one).filter(isScalar).map(String));
}

function partsOf(object: object | undefined): unknown[] {
  return isCollection(object) ? [...object.keys(), ...object.values()] : Object.values(object ?? {});
}

/** Counts the references to each list and object in `root`. */
export function countReferences(root: object | undefined): Map<object | undefined, number> {
  const counts = new Map([[root, 1]]);
  for (const object of counts.keys()) {
    for (const value of partsOf(object)) {
      if (typeof value === "object" && value !== null) counts.set(value, (counts.get(value) ?? 0) + 1);
    }
  }
  return counts;
}

/** Counts the elements of a list that are not `matched`, except for duplicates, `null` and `""`. */
export function countMissing(list: JsonNode, matched: ReadonlySet<JsonNode | undefined>): number {
  const keyOf = ({ kind, source, text }: JsonNode): string => (kind === "scalar" ? source : text);
  const { found = [], missing = [] } = Object.groupBy(list.children.values(), (node) =>
    matched.has(node) || isEmpty(node) ? "found" : "missing",
  );
  return new Set(missing.map(keyOf)).difference(new Set(found.map(keyOf))).size;
}

/** Tests whether stored elements may have a part that the seen ones do not show. */
export function mayHide(stored: readonly JsonNode[], seen: readonly JsonNode[], intern: Intern): boolean {
  const [before = [], after = []] = [stored, seen].map((nodes) =>
    nodes.flatMap((node) => pathsOf(node, intern, { entersLists: true })),
  );
  const shown = countBy(after.map(([path]) => path));
  const shownTexts = new Set(after.map(([, { text }]) => text));
  const isConverted = (node: JsonNode): boolean => {
    const number = longNumberOf(node);
    return number !== undefined && !node.source.includes(String(number)) && shownTexts.has(String(number));
  };
  // A filtered list has fewer of each path.
  const leastCount = (count: number): number => (stored.length > seen.length ? 1 : count);
  return (
    before.some(([, node]) => isRounded(node) || isConverted(node)) ||
    countBy(before.map(([path]) => path))
      .entries()
      .some(([path, count]) => (shown.get(path) ?? 0) < leastCount(count))
  );
}
