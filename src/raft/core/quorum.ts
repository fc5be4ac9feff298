/** Majority quorum arithmetic. Any two quorums of a configuration overlap, which Raft's safety depends on. */

/** Returns the quorum size. It is 1 for zero voters, so that an empty configuration can never decide anything. */
export function majority(voters: number): number {
  return Math.floor(voters / 2) + 1;
}

/**
 * Returns the highest value that a quorum has reached, or -Infinity without voters. O(n²), but allocates nothing.
 *
 * For match indexes this is the candidate commit index, for contact times the start of the leader lease, and for
 * ReadIndex rounds the latest confirmed round.
 */
export function reachedByMajority(values: readonly number[]): number {
  let highest = -Infinity;
  for (const value of values) {
    if (value <= highest) continue;
    let count = 0;
    for (const other of values) if (other >= value) count += 1;
    if (count >= majority(values.length)) highest = value;
  }
  return highest;
}
