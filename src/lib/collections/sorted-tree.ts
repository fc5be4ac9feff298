/**
 * Exports the `sorted-btree` constructor independently of how the package was loaded.
 *
 * The package is CommonJS with its own `default`. Node and bundles for Node expose the whole module as the default.
 */
import type BTree from "sorted-btree";
import * as sortedBtree from "sorted-btree";

export { bulkLoad } from "sorted-btree/extended/bulkLoad.js";

type TreeMaker = typeof BTree;
const loaded = sortedBtree.default as unknown as TreeMaker | { readonly default: TreeMaker };

/** An ordered map; see the package for its methods. The comparator must order all keys totally. */
export const SortedTree: TreeMaker = typeof loaded === "function" ? loaded : loaded.default;
export type SortedTree<K, V> = BTree<K, V>;

/** The package's internal node. An inner node's key is the greatest of its child. */
interface TreeNode {
  readonly keys: readonly string[];
  readonly children?: readonly TreeNode[];
  size(): number;
}

/** Counts the keys that are less than `key`, in O(log n). The package keeps the sizes of subtrees, but has no rank. */
export function countBelow<V>(tree: SortedTree<string, V>, key: string): number {
  let count = 0;
  let node = (tree as unknown as { readonly _root: TreeNode | undefined })._root;
  while (node !== undefined) {
    const { keys, children } = node;
    let at = 0;
    for (; at < keys.length && (keys[at] as string) < key; at += 1) count += children?.[at]?.size() ?? 1;
    node = children?.[at];
  }
  return count;
}
