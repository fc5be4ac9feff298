/** Bounds of transactions and range reads. */

/** Operations per transaction in Consul, and the default of `limits.txn_max_ops`. */
export const defaultTxnOpsMax = 128;
/** Highest value of `limits.txn_max_ops`. A transaction is applied without a break. */
export const txnOpsCeiling = 4096;

/** Rows in one page of a range, and the default of its `limit`. */
export const rangeRowsMax = 10_000;
/** A page ends with the row at which its keys and values reach this size. */
export const rangeBytesMax = 4 * 1024 * 1024;
