/** Bounds the `get-tree` operations of a transaction. Disjoint trees read the store once at most; overlaps multiply. */
import type { TxnError, TxnOp } from "../../../wire/structs/txn.ts";
import type { BoundTxn } from "./txn-tenants.ts";
import { kvs } from "../../../state/kv/tables.ts";

const repeatedBytesMax = 16 * 1024 * 1024;
/** Cost of a result, without its key and value. */
const rowBytes = 320;

/** Returns an error for the operation at which the entries that are read more than once exceed the limit. */
export function overlappingTreesError({ tenantOf }: BoundTxn, ops: readonly TxnOp[]): TxnError | undefined {
  const trees = ops.flatMap((op, OpIndex) => {
    if (op.KV?.Verb !== "get-tree") return [];
    const [{ scope }, prefix] = [tenantOf(op).caller, op.KV.DirEnt.Key];
    return { scope, prefix, path: `${scope.namespace}/${prefix}`, OpIndex };
  });
  trees.sort((a, b) => Number(a.path > b.path) - Number(a.path < b.path));
  let outer: string | undefined;
  let bytes = 0;
  for (const { scope, prefix, path, OpIndex } of trees) {
    if (outer === undefined || !path.startsWith(outer)) {
      outer = path;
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
