/**
 * Exports the `sorted-btree` constructor independently of how the package was loaded, and loads trees in bulk.
 *
 * The package is CommonJS with its own `default`. Node and bundles for Node expose the whole module as the default.
 */
import type BTree from "sorted-btree";
import * as sortedBtree from "sorted-btree";
import type { SlicedWork } from "../async/sliced-work.ts";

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

/** The package exports its node classes, but does not declare them. */
const { BNode, BNodeInternal } = sortedBtree as unknown as {
  readonly BNode: new (keys: unknown[], values: unknown[]) => TreeNode;
  readonly BNodeInternal: new (children: TreeNode[], size: number) => TreeNode;
};

/** Share of a node that a bulk load fills, so that the next inserts split nothing. */
const loadFactor = 0.8;

/** Fills an empty tree with ascending keys, level by level. The package's own `bulkLoad` cannot pause. */
export function* bulkLoad<K, V>(
  tree: SortedTree<K, V>,
  keys: readonly K[],
  values: readonly V[],
): SlicedWork<void> {
  const { maxNodeSize } = tree;
  const leaf = (from: number, to: number): TreeNode =>
    new BNode(keys.slice(from, to), values.slice(from, to));
  let level = yield* buildLevel(keys.length, maxNodeSize, leaf);
  while (level.length > 1) {
    const below = level;
    level = yield* buildLevel(below.length, maxNodeSize, (from, to) => {
      const children = below.slice(from, to);
      return new BNodeInternal(
        children,
        children.reduce((sum, child) => sum + child.size(), 0),
      );
    });
  }
  Object.assign(tree, { _root: level[0] });
}

/** Spreads the items evenly over nodes, each of which is then at least half full. */
function* buildLevel(
  itemCount: number,
  nodeSizeMax: number,
  build: (from: number, to: number) => TreeNode,
): SlicedWork<TreeNode[]> {
  const count = itemCount <= nodeSizeMax ? 1 : Math.ceil(itemCount / Math.ceil(nodeSizeMax * loadFactor));
  const nodes: TreeNode[] = [];
  for (let at = 0; at < count; at += 1) {
    nodes.push(build(Math.floor((at * itemCount) / count), Math.floor(((at + 1) * itemCount) / count)));
    if (at % 16 === 15) yield;
  }
  return nodes;
}
