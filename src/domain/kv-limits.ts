/** Bounds of transactions, range reads and lock queues. */

/** Operations per transaction in Consul, and the default of `limits.txn_max_ops`. */
export const defaultTxnOpsMax = 128;
/** Highest value of `limits.txn_max_ops`. A transaction is applied without a break. */
export const txnOpsCeiling = 4096;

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
