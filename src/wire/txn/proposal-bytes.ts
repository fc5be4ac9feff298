/** Estimates the memory of writes on their way through the log. */
import type { KVBatchOp, TxnRequest } from "./structs.ts";

/** A decoded operation with its row and its result. */
const operationBytes = 1024;

export function keyWriteBytes({ Key, Value }: Pick<KVBatchOp, "Key" | "Value">): number {
  return operationBytes + Key.length + (Value?.length ?? 0);
}

export function txnBytes({ Ops }: Pick<TxnRequest, "Ops">): number {
  return (Ops ?? []).reduce(
    (sum, { KV }) => sum + (KV === null ? operationBytes : keyWriteBytes(KV.DirEnt)),
    0,
  );
}
