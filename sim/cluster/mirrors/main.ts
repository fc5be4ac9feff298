/** `npm run sim -- mirrors [--seed N] [--count K] [--brief] [--log]`: runs K seeds of `run.ts`, starting at N. */
import { parseSeedOptions } from "../seed-options.ts";
import { runMirrorsSeed } from "./run.ts";

/** Runs the command and returns the exit code. */
export function runMirrors(args: readonly string[]): number {
  const options = parseSeedOptions("mirrors", args);
  if (options === undefined) return 2;
  const verdicts = options.seeds.map((seed) => {
    const verdict = runMirrorsSeed(seed, options);
    if (verdict.violations.length > 0) console.log(`FAILED seed ${seed}: ${verdict.violations[0]}`);
    return verdict;
  });
  const failedCount = verdicts.filter(({ violations }) => violations.length > 0).length;
  const stateCount = verdicts.reduce((sum, verdict) => sum + verdict.stateCount, 0);
  console.log(`mirrors: ${options.seeds.length} seeds, ${failedCount} failed, ${stateCount} states copied`);
  return Math.sign(failedCount);
}
