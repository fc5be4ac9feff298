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
