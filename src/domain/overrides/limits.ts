/** Limits of drains and weight overrides. */
export const overrideLimits = {
  reasonBytes: 512,
  /** DNS carries weights in 16 bits. */
  weight: 65535,
  /** Instances that one request drains or reweights. A whole node has no limit. */
  instances: 10_000,
  /** Time by which a record outlives its instance or node. */
  absentMs: 72 * 3_600_000,
  /** Records without an instance in each namespace, and records without a node. */
  absentRecords: 1000,
} as const;
