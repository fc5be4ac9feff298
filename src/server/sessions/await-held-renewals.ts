import { pause } from "../../lib/async/pause.ts";
import type { Clock } from "../../lib/clock.ts";
import type { Consensus } from "../../ports/consensus.ts";

/**
 * Confirms the leadership for an expiry, and lets earlier renewals go first. Without a read lease they wait for the
 * quorum too, and reach their endpoints in the turn of the event loop that confirms them. Rejects like `verifyLeader`.
 */
export async function awaitHeldRenewals(
  consensus: Pick<Consensus, "verifyLeader">,
  clock: Clock,
): Promise<void> {
  await consensus.verifyLeader();
  await pause(clock, 0);
}
