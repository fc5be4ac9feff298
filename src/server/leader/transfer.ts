/** Leadership transfer of a server that stops or leaves. */
import type { Clock } from "../../lib/clock.ts";
import type { Log } from "../../lib/log.ts";
import type { Consensus } from "../../ports/consensus.ts";

/** Time for a leader to find a successor. It covers one attempt that times out at the default `raft_multiplier`. */
export const stepDownMs = 8_000;

export interface TransferDeps {
  readonly consensus: Pick<Consensus, "status" | "transferLeadership">;
  readonly clock: Clock;
  readonly log: Log;
}

/**
 * Returns true once another voter has taken over. Makes up to one attempt for each, and starts none after `stepDownMs`
 * or without a quorum. Raft chooses the targets. Never rejects: failures are logged.
 */
export async function transferToAnyVoter({ consensus, clock, log }: TransferDeps): Promise<boolean> {
  const endMs = clock.monotonicMs() + stepDownMs;
  const otherCount = consensus.status().servers.filter(({ voter }) => voter).length - 1;

  for (let attempt = 0; attempt < otherCount && clock.monotonicMs() < endMs; attempt += 1) {
    try {
      await consensus.transferLeadership();
      return true;
    } catch (error) {
      log.warn("failed to transfer leadership", { error: String(error) });
    }

    const { role, isCutOff } = consensus.status();
    if (role !== "leader" || isCutOff === true) break;
  }
  return false;
}
