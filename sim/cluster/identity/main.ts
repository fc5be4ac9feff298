/** `npm run sim -- identity [--seed N] [--count K] [--log]`: runs both scenarios for K seeds, starting at N. */
import { parseSeedOptions } from "../seed-options.ts";
import { playLifecycle } from "./lifecycle.ts";
import { playOtherHistory } from "./other-history.ts";
import { runIdentitySeed } from "./world.ts";

const scenarios = { "other history": playOtherHistory, lifecycle: playLifecycle };

/** Runs the command and returns the exit code. */
export function runIdentity(args: readonly string[]): number {
  const options = parseSeedOptions("identity", args);
  if (options === undefined) return 2;
  let failedCount = 0;
  for (const seed of options.seeds)
    for (const [name, play] of Object.entries(scenarios)) {
      const failure = runIdentitySeed(play, seed, options);
      if (failure === undefined) continue;
      failedCount += 1;
      console.log(`FAILED ${name}, seed ${seed}: ${failure}`);
    }
  console.log(`identity: ${options.seeds.length} seeds, ${failedCount} runs failed`);
  return Math.sign(failedCount);
}
