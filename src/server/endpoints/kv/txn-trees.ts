/** Bounds the `get-tree` operations of a transaction. Disjoint trees read the store once at most; overlaps multiply. */
import type { TxnError, TxnOp } from "../../../wire/structs/txn.ts";
import type { Scope } from "../../../state/store/scope.ts";
import { kvs } from "../../../state/kv/tables.ts";

const repeatedBytesMax = 16 * 1024 * 1024;
/** Cost of a result, without its key and value. */
const rowBytes = 320;

/** Returns an error for the operation at which the entries that are read more than once exceed the limit. */
export function overlappingTreesError(scope: Scope, ops: readonly TxnOp[]): TxnError | undefined {
  const trees = ops.flatMap(({ KV }, OpIndex) =>
    KV?.Verb === "get-tree" ? { prefix: KV.DirEnt.Key, OpIndex } : [],
  );
  trees.sort((a, b) => Number(a.prefix > b.prefix) - Number(a.prefix < b.prefix));
  let outer: string | undefined;
  let bytes = 0;
  for (const { prefix, OpIndex } of trees) {
    if (outer === undefined || !prefix.startsWith(outer)) {
      outer = prefix;
      continue;
    }
    kvs.scan(scope).scanPrefix(prefix, prefix, ({ Key, Value }) => {
      bytes += rowBytes + Key.length + (Value?.length ?? 0);
      return bytes <= repeatedBytesMax;
    });
    if (bytes > repeatedBytesMax)
      return { OpIndex, What: "get-tree operations overlap in too many keys: read each prefix once" };
  }
  return undefined;
}
