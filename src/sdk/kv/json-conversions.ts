/** Finds the stored parts that a parser hides when it filters a list or changes a value's type. */
import {
  countBy,
  isCollection,
  isRounded,
  jsonOf,
  longNumberOf,
  pathsOf,
  toTree,
  type Intern,
  type JsonNode,
} from "./json-tree.ts";

const blanks = new Set(["null", '""']);

/** Tests whether `seen`, which has another type than `stored`, neither wraps it nor shows each of its values. */
export function hidesByType(seen: JsonNode, stored: JsonNode, intern: Intern): boolean {
  if (seen.kind === "scalar") return true;
  const { children } = isCollection(seen.object)
    ? toTree(undefined, jsonOf([...seen.object.values()]), intern)
    : seen;
  const shown = [...children.values()];
  return [[stored], [...stored.children.values()]].every(
    (parts) => parts.length > shown.length || mayHide(parts, shown, intern),
  );
}

/** Tests whether a list lacks stored elements, or shows a scalar for one. Blanks and duplicates do not count. */
export function hidesElements(
  stored: JsonNode,
  { left, unmatched }: Record<"left" | "unmatched", readonly JsonNode[]>,
): boolean {
  const isLeft = new Set(left);
  const shown = new Set(stored.children.values().flatMap((node) => (isLeft.has(node) ? [] : [node.source])));
  const distinct = new Map(left.map((node) => [node.source, node]));
  const missing = [...distinct.values()].filter(({ source }) => !blanks.has(source) && !shown.has(source));
  const countNested = (nodes: readonly JsonNode[]): number =>
    nodes.filter(({ kind }) => kind !== "scalar").length;
  return missing.length > unmatched.length || countNested(missing) > countNested(unmatched);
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
