/**
 * Refuses a spread that has several possible origins among the objects that the change has replaced or removed.
 *
 * In the run without marks, a deep comparison could have selected another origin and given the same result.
 */
import { countBy, pathsIn, walk, type Intern, type JsonNode } from "./json-tree.ts";
import type { Merge, Versions } from "./json-update.ts";

/** An object that the change has spread, copied or removed. */
interface Replaced {
  readonly node: JsonNode;
  readonly result: JsonNode | undefined;
  readonly isOwner: boolean;
  readonly isSpread: boolean;
  readonly keepsIndex: boolean;
}

/** Compares the elements of each list, and the owners that have left their path. */
export function checkSpreads(
  { seen, wanted, origins, successors }: Versions,
  { results }: Merge,
  { owners, intern }: { readonly owners: ReadonlySet<JsonNode>; readonly intern: Intern },
): void {
  const after = walk(wanted);
  const passedOn = new Set(after.map(({ object }) => object));
  const names = new Map(after.flatMap(({ children }) => Array.from(children, ([name, one]) => [one, name])));
  const replacedIn = ({ children }: JsonNode): Replaced[] =>
    [...children].flatMap(([name, node]) => {
      if (node.kind !== "object" || passedOn.has(node.object)) return [];
      const result = results.get(node);
      const isSpread = result !== undefined && (origins.has(result) || successors.has(result));
      return {
        node,
        result,
        isOwner: owners.has(node),
        isSpread,
        keepsIndex: isSpread && names.get(result) === name,
      };
    });

  const parents = walk(seen).map((parent) => ({ kind: parent.kind, replaced: replacedIn(parent) }));
  const paths = pathsIn([seen, wanted], intern);
  const displaced = parents
    .flatMap(({ replaced }) => replaced)
    .filter(({ node, result, isOwner }) => isOwner && (result && paths.get(result)) !== paths.get(node));
  const lists = parents.filter(({ kind }) => kind === "list").map(({ replaced }) => withoutCopies(replaced));

  if ([displaced, ...lists].some(isAmbiguous)) {
    throw new Error(
      "the change spreads an object and replaces or removes another: change them in place, without a spread",
    );
  }
}

function isAmbiguous(candidates: readonly Replaced[]): boolean {
  return (
    candidates.length > 1 &&
    candidates.some(({ isOwner }) => isOwner) &&
    candidates.some(({ isSpread }) => isSpread)
  );
}

/** Leaves out the unique elements that have an unchanged copy, unless a changed owner has moved. */
function withoutCopies(elements: readonly Replaced[]): readonly Replaced[] {
  if (elements.every(({ node, result, keepsIndex }) => keepsIndex && result?.text === node.text)) return [];
  const counts = countBy(
    elements.flatMap(({ node, result }) => (result ? [node.text, result.text] : node.text)),
  );
  const changed = elements.filter(
    ({ node, result }) => result?.text !== node.text || counts.get(node.text) !== 2,
  );
  return changed.some(({ isOwner, isSpread, keepsIndex }) => isOwner && isSpread && !keepsIndex)
    ? elements
    : changed;
}
