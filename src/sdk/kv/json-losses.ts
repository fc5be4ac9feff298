/** Finds the dropped fields and digits that a merge has left out although their value may live on in another. */
import type { OriginMap } from "./json-origins.ts";
import {
  hasDropped,
  isFiltered,
  isRounded,
  longNumberOf,
  newIntern,
  pathsIn,
  walk,
  type JsonNode,
  type Revision,
} from "./json-tree.ts";

/** Records which seen values a merge has kept or replaced, and which values it has added. */
export interface Outcome {
  readonly kept: Set<JsonNode | undefined>;
  readonly added: JsonNode[];
  /** The predecessors of the values that only their place identifies. */
  readonly predecessors: Map<JsonNode, JsonNode | undefined>;
  /** The wanted values, by the seen ones. */
  readonly results: Map<JsonNode, JsonNode>;
}

export interface TracedRevision extends Revision {
  readonly origins: OriginMap;
  /** The seen objects whose spreads `origins` omits. */
  readonly untraced: ReadonlySet<JsonNode>;
}

/** Tests whether a filtered list is missing or changed, although its parent remains. */
export function hasLostFiltered(seen: JsonNode, { kept, results }: Outcome): boolean {
  const values = [seen, ...results.keys().flatMap(({ children }) => children.values())];
  return values.some((node) => isFiltered(node) && !kept.has(node));
}

export function mayLoseFields(roots: TracedRevision, outcome: Outcome): boolean {
  const { untraced } = roots;
  const { kept, added, predecessors } = outcome;
  const hasNewObject = added.some(({ kind }) => kind === "object");
  const placed = [...predecessors].filter(([node, seen]) => seen?.kind === "object" && node !== roots.wanted);
  const changed = new Set(placed.flatMap(([{ text }, seen]) => (text === seen?.text ? [] : text)));
  const mayLiveOn = (node: JsonNode): boolean =>
    (hasDropped(node) && (hasNewObject || changed.has(node.text))) ||
    (untraced.has(node) && (placed.length > 0 || mayBeInRoot(node, roots)));

  if (hasNewObject && maySpreadMoved(roots, outcome)) return true;
  return walk(roots.seen).some(
    (node) =>
      (!kept.has(node) && mayLiveOn(node)) || (node.kind === "list" && hasMergedElement(node, outcome)),
  );
}

/** Tests whether the merge writes a new value that reads like a rounded one. */
export function mayLoseDigits(stored: JsonNode, seen: JsonNode, { added }: Outcome): boolean {
  const written = new Set(added.map(({ text }) => text));
  const shown = new Set(walk(seen).map(({ text }) => text));
  return walk(stored).some((node) => {
    if (isRounded(node) && written.has(node.text)) return true;
    const number = longNumberOf(node);
    if (number === undefined || node.source.includes(String(number))) return false;
    // A string keeps its digits unless the parser converts it.
    const converted = isRounded(node) ? `"${number}"` : String(number);
    return shown.has(converted) && written.has(converted);
  });
}

/** Tests whether an object has taken its dropped fields to another path, while its spread may be at the former. */
function maySpreadMoved(
  { seen, wanted, origins, untraced }: TracedRevision,
  { added, results }: Outcome,
): boolean {
  const paths = pathsIn([seen, wanted], newIntern());
  const copies = added.filter(({ kind }) => kind === "object");
  const copyPaths = new Set(copies.map((copy) => paths.get(copy)));
  const spread = new Set(
    copies.flatMap((copy) => origins.get(copy)?.filter((node) => paths.get(node) === paths.get(copy)) ?? []),
  );
  return results.entries().some(([node, result]) => {
    if (!hasDropped(node) || paths.get(node) === paths.get(result)) return false;
    const isUnmarked = untraced.has(node) || !Object.isExtensible(node.object);
    return isUnmarked ? copyPaths.has(paths.get(node)) : spread.has(node);
  });
}

/** Tests whether an element of a list has gained all the fields of a removed one, as by `Object.assign`. */
function hasMergedElement(list: JsonNode, { kept, results }: Outcome): boolean {
  const elements = [...list.children.values()];
  const removed = elements.filter((node) => !kept.has(node) && hasDropped(node));
  if (removed.length === 0) return false;

  const fieldsOf = ({ children }: JsonNode): string[] =>
    Array.from(children, ([name, { text }]) => JSON.stringify([name, text]));
  const holders = new Map<string, Revision[]>();
  for (const seen of elements) {
    const wanted = results.get(seen);
    if (wanted === undefined || wanted.text === seen.text) continue;
    for (const field of fieldsOf(wanted)) holders.getOrInsertComputed(field, () => []).push({ seen, wanted });
  }

  const distinct = new Map(removed.map((node) => [node.text, node]));
  return distinct.values().some((node) => {
    const hasAll = ({ children }: JsonNode): boolean =>
      node.children.entries().every(([name, { text }]) => children.get(name)?.text === text);
    // The holders of its rarest field are enough.
    const [candidates = []] = fieldsOf(node)
      .map((field) => holders.get(field) ?? [])
      .toSorted((one, other) => one.length - other.length);
    return candidates.some(({ seen, wanted }) => hasAll(wanted) && !hasAll(seen));
  });
}

/** Tests whether `node` may have been spread into the document, which then has all its fields or has taken one. */
function mayBeInRoot({ children }: JsonNode, { seen, wanted }: Revision): boolean {
  const shared = [...children].filter(([name, { text }]) => wanted.children.get(name)?.text === text);
  return (
    (shared.length > 0 && shared.length === children.size) ||
    shared.some(([name, { text }]) => seen.children.get(name)?.text !== text)
  );
}
