import type { Consensus } from "../ports/consensus.ts";
import { hasContact, hasUnconfirmedSnapshot, type FreshnessTracker } from "./freshness/tracker.ts";

/**
 * Returns a predicate that becomes true once the FSM has applied the log as of this call. Until then, a restarted
 * server would deny tokens and hide services that it had acknowledged.
 */
export function trackCatchUp(consensus: Pick<Consensus, "status">): () => boolean {
  const { lastIndex: heldIndex } = consensus.status();
  let isOver = false;
  return () => {
    if (isOver) return true;
    const { appliedIndex, commitIndex, lastIndex } = consensus.status();
    // Uncommitted entries may have been truncated.
    isOver = appliedIndex >= Math.max(commitIndex, Math.min(heldIndex, lastIndex));
    return isOver;
  };
}

/**
 * Returns a predicate that is true between a started server's first heartbeat and the entries that continue its
 * snapshot, or show that it has diverged. It is false while the leader could not serve the reads instead.
 */
export function trackUnconfirmedStart(
  consensus: Pick<Consensus, "status">,
  freshness: Pick<FreshnessTracker, "isLeaderUnreachable">,
): () => boolean {
  let isOver = false;
  return () => {
    if (isOver) return false;
    const status = consensus.status();
    if (!hasContact(status) || freshness.isLeaderUnreachable) return false;

    isOver = !hasUnconfirmedSnapshot(status);
    return !isOver;
  };
}
