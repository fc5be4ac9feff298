/** Bounds of transactions, batches, range reads and lock queues. */
import * as codes from "./errors/codes.ts";

/** Size of a value in Consul, and the default of `limits.kv_max_value_size`. */
export const defaultValueBytesMax = 512 * 1024;
/** Operations per transaction in Consul, and the default of `limits.txn_max_ops`. */
export const defaultTxnOpsMax = 128;
/** Highest value of `limits.txn_max_ops`. Other writes wait for a transaction. */
export const txnOpsCeiling = 4096;
/** Size of a transaction's body in Consul, and the default of `limits.txn_max_req_len`. */
export const defaultTxnBytesMax = 512 * 1024;

/** Tests for a `.` or `..` segment. Agents refuse to create such keys by default. */
export function hasDotSegment(key: string): boolean {
  return key.includes(".") && /(?:^|\/)\.\.?(?:\/|$)/u.test(key);
}

/** Enough to rename 10,000 keys. Other writes wait for a batch. */
export const batchOpsMax = 25_000;
/** Keys and values of a batch. With the other fields, they must fit an RPC request of 64 MiB. */
export const batchBytesMax = 56 * 1024 * 1024;
/** Fits the largest batch in base64 and JSON. */
export const batchBodyBytesMax = 80 * 1024 * 1024;
/** Batches that one agent, or the leader, processes at once. An agent buffers as many of the largest bodies. */
export const batchesAtOnceMax = 2;
/** Errors in the response to a batch. */
export const batchErrorsMax = 100;

export function batchSizeProblem({
  count,
  bytes,
}: Readonly<Record<"count" | "bytes", number>>): string | undefined {
  if (count > batchOpsMax) return `${codes.batchTooLarge.text} ${batchOpsMax} operations`;
  if (bytes > batchBytesMax) {
    return `${codes.batchTooLarge.text} ${batchBytesMax / 2 ** 20} MiB of keys and values`;
  }
  return undefined;
}

/** Rows in one page of a range, and the default of its `limit`. */
export const rangeRowsMax = 10_000;
/** A page ends with the row at which its keys and values reach this size. */
export const rangeBytesMax = 4 * 1024 * 1024;

/** Sessions that hold or await one lock or barrier. Each change of the lock reads them all. */
export const lockSessionsMax = 1024;
/** Size of the value that waits in a lock's queue with its session. */
export const queuedValueBytesMax = 16 * 1024;
/** Longest wait of one request for a lock, a queue item or a barrier. */
export const coordinationWaitMsMax = 600_000;
/** Time for which a waiter keeps its place after its request has ended. */
export const placeRetentionMs = 30_000;
/** Locks in one page of a listing. */
export const listedLocksMax = 1000;

/** Length of an idempotency key. */
export const idempotencyKeyLengthMax = 128;
/** Time for which a write with an idempotency key can be repeated. */
export const receiptLifetimeMs = 600_000;
/** Receipts of such writes per namespace, and their size. The oldest are evicted beyond either limit. */
export const receiptsMax = 32_768;
export const receiptsBytesMax = 16 * 1024 * 1024;
/** Size of the results that one receipt stores. */
export const receiptResultsBytesMax = 64 * 1024;

/** Header of `GET /v1/status/coordination`. It is `all` if the agent knows that every server keeps receipts. */
export const receiptsHeader = "X-Proconsul-Receipts";
