/** `npm run sim -- federation [--seed N] [--count K] [--brief] [--log]`: runs K seeds of `run.ts`, starting at N. */
import { parseArgs } from "node:util";
import { runFederationSeed } from "./run.ts";

const shownMax = 3;

/** Runs the command and returns the exit code. */
export function runFederation(args: readonly string[]): number {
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
    console.error("usage: sim federation [--seed N] [--count K] [--brief] [--log]");
    return 2;
  }
  const total = { failedCount: 0, readCount: 0, delayMsMax: 0 };
  for (let seed = first; seed < first + count; seed += 1) {
    const verdict = runFederationSeed(seed, {
      brief: values.brief,
      log: values.log ? console.log : undefined,
    });
    for (const text of verdict.violations.slice(0, shownMax)) console.log(`FAILED seed ${seed}: ${text}`);
    total.failedCount += Math.sign(verdict.violations.length);
    total.readCount += verdict.readCount;
    total.delayMsMax = Math.max(total.delayMsMax, verdict.delayMsMax);
  }
  console.log(
    `federation: ${count} seeds, ${total.failedCount} failed, ${total.readCount} reads, ` +
      `the longest ${total.delayMsMax} ms beyond an election`,
  );
  return Math.sign(total.failedCount);
}
