/**
 * `npm run sim -- recoveries [interrupted | sequences | losses] [--seed N] [--count K] [--log]` runs K seeds, from N
 * on. Each interrupts a recovery, runs a sequence of recoveries, and recovers from a loss. A word selects one of these.
 */
import { parseSeedOptions, type SeedOptions } from "../seed-options.ts";
import { runLossSeed } from "./losses/run.ts";
import { cells, runRecoverySeed } from "./run.ts";
import { renderTotals, renderVerdict } from "./sequences/report.ts";
import { runSequenceSeed } from "./sequences/run.ts";
import { allSteps } from "./steps.ts";

/** Runs the command and returns the exit code. */
export function runRecoveries(args: readonly string[]): number {
  const parts = { interrupted: runInterruptions, sequences: runSequences, losses: runLosses };
  const selected = Object.entries(parts).find(([name]) => name === args[0]);
  const options = parseSeedOptions(
    "recoveries [interrupted | sequences | losses]",
    args.slice(selected ? 1 : 0),
  );
  if (options === undefined) return 2;

  return Math.max(...(selected ? [selected[1]] : Object.values(parts)).map((run) => run(options)));
}

function runLosses(options: SeedOptions): number {
  const verdicts = options.seeds.map((seed) => {
    const verdict = runLossSeed(seed, options);
    if (verdict.failure !== undefined)
      console.log(`FAILED seed ${seed}, ${verdict.name}: ${verdict.failure}`);
    return verdict;
  });

  printCounts(verdicts.flatMap(({ name, events }) => events.map((event) => `${name}, ${event}`)));
  const failedCount = verdicts.filter(({ failure }) => failure !== undefined).length;
  console.log(`losses: ${verdicts.length} seeds, ${failedCount} failed`);
  return Math.sign(failedCount);
}

function printCounts(events: readonly string[]): void {
  for (const event of new Set(events.toSorted()))
    console.log(`  ${event}: ${events.filter((one) => one === event).length}`);
}

function runSequences(options: SeedOptions): number {
  const verdicts = options.seeds.map((seed) => {
    const verdict = runSequenceSeed(seed, { log: options.log });
    console.log(`seed ${seed}, ${renderVerdict(verdict)}`);
    if (verdict.failure !== undefined) console.log(`FAILED seed ${seed}: ${verdict.failure}`);
    return verdict;
  });

  for (const line of renderTotals(verdicts)) console.log(line);
  const failedCount = verdicts.filter(({ failure }) => failure !== undefined).length;
  console.log(`sequences: ${verdicts.length} seeds, ${failedCount} failed`);
  return Math.sign(failedCount);
}

function runInterruptions(options: SeedOptions): number {
  const verdicts = options.seeds.map((seed) => {
    const verdict = runRecoverySeed(seed, options);
    if (verdict.failure !== undefined)
      console.log(`FAILED seed ${seed}, ${verdict.cell}: ${verdict.failure}`);
    return verdict;
  });

  const hit = verdicts.flatMap((one) => one.hit);
  for (const step of allSteps)
    console.log(`  interrupted at ${step}: ${hit.filter((cell) => cell.endsWith(`/${step}`)).length}`);
  printCounts(verdicts.flatMap((one) => one.events));

  const failedCount = verdicts.filter(({ failure }) => failure !== undefined).length;
  const cellCount = cells.filter(({ name }) => hit.includes(name)).length;
  console.log(
    `recoveries: ${verdicts.length} seeds, ${failedCount} failed, ${cellCount} of ${cells.length} cells interrupted`,
  );
  return Math.sign(failedCount);
}
