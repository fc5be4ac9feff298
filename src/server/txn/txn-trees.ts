/** Bounds the tree operations of a transaction. Disjoint trees read the store once at most; overlaps multiply. */
import type { TxnError, TxnOp } from "../../wire/txn/structs.ts";
import type { BoundTxn } from "./txn-tenants.ts";
import { kvs } from "../../state/kv/tables.ts";
import type { Caller } from "../context.ts";
import { limitError } from "../namespaces/row-limits.ts";
import { atomicKeysMax, limitedEntries } from "../namespaces/tree-deletion.ts";
import type { Scope } from "../../state/store/scope.ts";
import type { WriteTarget } from "../../wire/rpc/method.ts";

const longReadKeysMin = 4_096;
const repeatedBytesMax = 16 * 1024 * 1024;
/** Cost of a result, without its key and value. */
const rowBytes = 320;

interface Tree {
  readonly caller: Caller;
  readonly prefix: string;
  readonly OpIndex: number;
  /** Another of the trees contains this one. */
  readonly isNested: boolean;
}

/** Returns an error for the operation at which the trees exceed a limit. */
export function treesError(txn: BoundTxn, ops: readonly TxnOp[]): TxnError | undefined {
  const read = listTrees(txn, ops, "get-tree");
  return sizeError(listTrees(txn, ops, "delete-tree")) ?? sizeError(read) ?? overlapError(read);
}

/** Tests if the trees among `reads` have so many keys that their transaction waits for memory before it starts. */
export function isLongRead(
  reads: readonly WriteTarget[],
  scopeOf: (read: WriteTarget) => Scope | undefined,
): boolean {
  let count = 0;
  for (const read of reads) {
    const scope = read.extent === "tree" ? scopeOf(read) : undefined;
    if (scope !== undefined) count += kvs.scan(scope, read.name).countWithPrefix(read.name);
  }
  return count >= longReadKeysMin;
}

function listTrees({ tenantOf }: BoundTxn, ops: readonly TxnOp[], verb: string): readonly Tree[] {
  const trees = ops.flatMap((op, OpIndex) => {
    if (op.KV?.Verb !== verb) return [];
    const { caller } = tenantOf(op);
    const prefix = op.KV.DirEnt.Key;
    return { caller, prefix, path: `${caller.scope.namespace}/${prefix}`, OpIndex, isNested: false };
  });
  trees.sort((a, b) => Number(a.path > b.path) - Number(a.path < b.path));
  let outer: string | undefined;
  for (const tree of trees) {
    tree.isNested = outer !== undefined && tree.path.startsWith(outer);
    if (!tree.isNested) outer = tree.path;
  }
  return trees;
}

function sizeError(trees: readonly Tree[]): TxnError | undefined {
  let count = 0;
  for (const { caller, prefix, OpIndex, isNested } of trees) {
    if (!isNested) count += limitedEntries(caller, prefix).length;
    if (count <= atomicKeysMax) continue;
    const limit = `${atomicKeysMax} keys; use /v1/kv with ?recurse`;
    return { OpIndex, What: limitError("the trees of a transaction", limit).message };
  }
  return undefined;
}

function overlapError(trees: readonly Tree[]): TxnError | undefined {
  let bytes = 0;
  for (const { caller, prefix, OpIndex, isNested } of trees) {
    if (!isNested) continue;
    kvs.scan(caller.scope).scanPrefix(prefix, prefix, ({ Key, Value }) => {
      bytes += rowBytes + Key.length + (Value?.length ?? 0);
      return bytes <= repeatedBytesMax;
    });
    if (bytes > repeatedBytesMax) {
      return { OpIndex, What: "get-tree operations overlap in too many keys: read each prefix once" };
    }
  }
  return undefined;
}
