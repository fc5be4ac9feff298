/** Limits of drains and weight overrides. */
export const overrideLimits = {
  reasonBytes: 512,
  /** DNS carries weights in 16 bits. */
  weight: 65535,
  /** Instances that one request drains or reweights. A whole node has no limit. */
  instances: 10_000,
  /** Size of the names and IDs that one request selects, which its log entry repeats. One instance has no limit. */
  selectionBytes: 4 * 1024 * 1024,
  /** Time by which a record outlives its instance or node. */
  absentMs: 72 * 3_600_000,
  /** Records without an instance in each namespace, and records without a node. */
  absentRecords: 1000,
} as const;
