/**
 * `npm run sim -- rollouts [--seed N] [--count K] [--log]` runs K seeds of `faults.ts`. With `--fleet`, it rolls out a
 * good and a bad value for each seed of `fleet.ts`. No bad value may leave its wave, and 99 % of the good ones must
 * complete.
 */
import { parseArgs } from "node:util";
import { runFaultsSeed } from "./faults.ts";
import { runFleetSeed } from "./fleet.ts";

const completedShareMin = 0.99;

/** Runs the command and returns the exit code. */
export async function runRollouts(args: readonly string[]): Promise<number> {
  const [text, flag] = [{ type: "string" }, { type: "boolean" }] as const;
  const { values } = parseArgs({
    args: [...args],
    options: { seed: text, count: text, log: flag, fleet: flag },
  });
  const [first, count] = [Number(values.seed ?? 1), Number(values.count ?? (values.fleet ? 1000 : 100))];
  if (!Number.isSafeInteger(first) || !Number.isSafeInteger(count) || count < 1) {
    console.error("usage: sim rollouts [--seed N] [--count K] [--log] [--fleet]");
    return 2;
  }
  const seeds = Array.from({ length: count }, (_, at) => first + at);
  return values.fleet === true ? runFleet(seeds) : runFaults(seeds, values.log === true);
}

async function runFaults(seeds: readonly number[], isLogged: boolean): Promise<number> {
  const totals: Record<string, number> = {};
  let failedCount = 0;
  for (const seed of seeds) {
    const { violations, ends } = await runFaultsSeed(seed, isLogged ? console.log : undefined);
    for (const [end, count] of Object.entries(ends)) totals[end] = (totals[end] ?? 0) + count;
    if (violations.length === 0) continue;
    failedCount += 1;
    console.log(`FAILED seed ${seed}: ${violations[0]}`);
  }
  console.log(
    `rollouts: ${seeds.length} seeds, ${failedCount} failed; runs by exit code: ${JSON.stringify(totals)}`,
  );
  return Math.sign(failedCount);
}

function runFleet(seeds: readonly number[]): number {
  const good = seeds.map((seed) => ({ seed, ...runFleetSeed(seed) }));
  const bad = seeds.map((seed) => ({ seed, ...runFleetSeed(seed, { isBad: true }) }));
  const incomplete = good.filter(({ outcome }) => outcome !== "completed");
  const escaped = bad.filter(({ wave }) => wave > 1);
  for (const { seed, outcome, wave, reason } of [...incomplete, ...escaped])
    console.log(`seed ${seed}: ${outcome} in wave ${wave} ${reason}`);
  const sum = (of: (one: (typeof good)[number]) => number): number =>
    good.reduce((all, one) => all + of(one), 0);
  const percent = (100 * sum(({ seen }) => seen.restarting)) / sum(({ seen }) => seen.all);
  const seconds = sum(({ tookMs }) => tookMs) / good.length / 1000;
  console.log(`${percent.toFixed(2)} % of the instances were restarting`);
  console.log(
    `good: ${good.length - incomplete.length} of ${good.length} completed, in ${seconds.toFixed(0)} s each`,
  );
  const revertedCount = bad.filter(({ outcome }) => outcome === "reverted").length;
  console.log(`bad: ${escaped.length} of ${bad.length} left their wave, and ${revertedCount} were reverted`);
  return Number(escaped.length > 0 || incomplete.length > good.length * (1 - completedShareMin));
}
