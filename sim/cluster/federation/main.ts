/** `npm run sim -- federation [--seed N] [--count K] [--brief] [--log]`: runs K seeds of `run.ts`, starting at N. */
import { parseSeedOptions } from "../seed-options.ts";
import { runFederationSeed } from "./run.ts";

const shownMax = 3;

/** Runs the command and returns the exit code. */
export function runFederation(args: readonly string[]): number {
  const options = parseSeedOptions("federation", args);
  if (options === undefined) return 2;
  const total = { failedCount: 0, readCount: 0, delayMsMax: 0 };
  for (const seed of options.seeds) {
    const verdict = runFederationSeed(seed, options);
    for (const text of verdict.violations.slice(0, shownMax)) console.log(`FAILED seed ${seed}: ${text}`);
    total.failedCount += Math.sign(verdict.violations.length);
    total.readCount += verdict.readCount;
    total.delayMsMax = Math.max(total.delayMsMax, verdict.delayMsMax);
  }
  console.log(
    `federation: ${options.seeds.length} seeds, ${total.failedCount} failed, ${total.readCount} reads, ` +
      `the longest ${total.delayMsMax} ms beyond an election`,
  );
  return Math.sign(total.failedCount);
}
