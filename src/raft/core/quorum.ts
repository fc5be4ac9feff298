/** Majority quorum arithmetic. Any two quorums of a configuration overlap, which Raft's safety depends on. */

/** Returns the quorum size. It is 1 for zero voters, so that an empty configuration can never decide anything. */
export function majority(voters: number): number {
  return Math.floor(voters / 2) + 1;
}

/**
 * Returns the highest value that a quorum has reached, or -Infinity without voters. O(n log n).
 *
 * For match indexes this is the candidate commit index, for contact times the start of the leader lease, and for
 * ReadIndex rounds the latest confirmed round.
 */
export function reachedByMajority(values: readonly number[]): number {
  const sorted = values.toSorted((a, b) => b - a);
  return sorted[majority(sorted.length) - 1] ?? -Infinity;
}
