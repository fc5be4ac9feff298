import type { StandInSites } from "../../../../client/sites/testing/stand-in-sites.ts";
import { ManualClock } from "../../../../lib/testing/manual-clock.ts";
import { runFake, type FakeOutcome } from "../../../testing/fake-host.ts";

/** Wall time at the start of `runSites`. */
export const startMs = 1_700_000_000_000;

/** Runs a `sites` command against stand-ins. Time passes only while the command waits for one that is silent. */
export async function runSites(world: StandInSites, line: string): Promise<FakeOutcome> {
  const clock = new ManualClock(startMs);
  const running = runFake(["sites", ...line.split(" ")], {
    respond: world.respond,
    files: { "sites.hcl": world.file() },
    env: { PROCONSUL_SITES: "sites.hcl" },
    clock,
  });
  for (;;) {
    const outcome = await Promise.race([running, new Promise<void>((resolve) => void setImmediate(resolve))]);
    if (outcome !== undefined) return outcome;
    if (clock.timerCount > 0) clock.advance(500);
  }
}
