import { LeadershipLostError, NotLeaderError, type Consensus } from "../../ports/consensus.ts";

/**
 * Confirms the leadership for a write that has proposed nothing yet. Reports its loss as `NotLeaderError`, so that the
 * dispatcher repeats the request at the next leader. After a proposal, that could apply the write twice.
 */
export function verifyBeforeWrite(consensus: Pick<Consensus, "verifyLeader">): Promise<void> {
  return consensus.verifyLeader().catch((error: unknown) => {
    throw error instanceof LeadershipLostError ? new NotLeaderError() : error;
  });
}
