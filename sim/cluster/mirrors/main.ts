/** `npm run sim -- mirrors [--seed N] [--count K] [--brief] [--log]`: runs K seeds of `run.ts`, starting at N. */
import { parseArgs } from "node:util";
import { runMirrorsSeed } from "./run.ts";

/** Runs the command and returns the exit code. */
export function runMirrors(args: readonly string[]): number {
  const { values } = parseArgs({
    args: [...args],
    options: {
      seed: { type: "string", default: "1" },
      count: { type: "string", default: "20" },
      brief: { type: "boolean", default: false },
      log: { type: "boolean", default: false },
    },
  });
  const [first, count] = [Number(values.seed), Number(values.count)];
  if (!Number.isSafeInteger(first) || !Number.isSafeInteger(count) || count < 1) {
    console.error("usage: sim mirrors [--seed N] [--count K] [--brief] [--log]");
    return 2;
  }
  const options = { brief: values.brief, log: values.log ? console.log : undefined };
  const verdicts = Array.from({ length: count }, (_, at) => {
    const verdict = runMirrorsSeed(first + at, options);
    if (verdict.violations.length > 0) console.log(`FAILED seed ${first + at}: ${verdict.violations[0]}`);
    return verdict;
  });
  const failedCount = verdicts.filter(({ violations }) => violations.length > 0).length;
  const stateCount = verdicts.reduce((sum, verdict) => sum + verdict.stateCount, 0);
  console.log(`mirrors: ${count} seeds, ${failedCount} failed, ${stateCount} states copied`);
  return Math.sign(failedCount);
}
