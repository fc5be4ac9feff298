/** Lets a write that seems to change nothing wait for the earlier ones in the log, which may make it a change. */
import { pause } from "../../lib/async/pause.ts";
import type { ServerContext } from "../context.ts";

const pollMs = 10;

/** Resolves to true once the entries that are in the log now are applied, or to false when `givesUp` says so. */
export async function awaitEntriesInFlight(
  { consensus, clock }: Pick<ServerContext, "consensus" | "clock">,
  givesUp: (waitedMs: number) => boolean,
): Promise<boolean> {
  const { lastIndex } = consensus.status();
  for (let waitedMs = 0; consensus.status().appliedIndex < lastIndex; waitedMs += pollMs) {
    if (givesUp(waitedMs)) return false;
    await pause(clock, pollMs);
  }
  return true;
}
