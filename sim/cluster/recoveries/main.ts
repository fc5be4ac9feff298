/** `npm run sim -- recoveries [--seed N] [--count K] [--log]`: interrupts a recovery in K seeds, from N on. */
import { parseSeedOptions } from "../seed-options.ts";
import { cells, runRecoverySeed } from "./run.ts";
import { allSteps } from "./steps.ts";

/** Runs the command and returns the exit code. */
export function runRecoveries(args: readonly string[]): number {
  const options = parseSeedOptions("recoveries", args);
  if (options === undefined) return 2;

  const verdicts = options.seeds.map((seed) => {
    const verdict = runRecoverySeed(seed, options);
    if (verdict.failure !== undefined)
      console.log(`FAILED seed ${seed}, ${verdict.cell}: ${verdict.failure}`);
    return verdict;
  });

  const hit = verdicts.flatMap((one) => one.hit);
  for (const step of allSteps)
    console.log(`  interrupted at ${step}: ${hit.filter((cell) => cell.endsWith(`/${step}`)).length}`);
  const events = verdicts.flatMap((one) => one.events).toSorted();
  for (const event of new Set(events))
    console.log(`  ${event}: ${events.filter((one) => one === event).length}`);

  const failedCount = verdicts.filter(({ failure }) => failure !== undefined).length;
  const cellCount = cells.filter(({ name }) => hit.includes(name)).length;
  console.log(
    `recoveries: ${verdicts.length} seeds, ${failedCount} failed, ${cellCount} of ${cells.length} cells interrupted`,
  );
  return Math.sign(failedCount);
}
