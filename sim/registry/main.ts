/**
 * `npm run sim -- registry [--seed N] [--count K] [--keep-going]`: runs K seeds of an agent's registry from N on.
 * `--damping` runs a flapping check instead, and `--overrides` drains and weights.
 *
 * A failing seed is run again with its calls printed; the exit code is then 1.
 */
import { parseArgs } from "node:util";
import { runDampingSeed } from "./damping.ts";
import { runOverrideSeed } from "./overrides/run.ts";
import { runRegistrySeed, type RunOptions, type Verdict } from "./run.ts";

type RunSeed = (seed: number, options?: RunOptions) => Verdict<Record<string, number>>;

/** Runs the command and returns the exit code. */
export function runRegistry(args: readonly string[]): number {
  const { values } = parseArgs({
    args: [...args],
    options: {
      seed: { type: "string", default: "1" },
      count: { type: "string", default: "1000" },
      damping: { type: "boolean", default: false },
      overrides: { type: "boolean", default: false },
      "keep-going": { type: "boolean", default: false },
    },
  });
  const [first = 0, count = 0] = [values.seed, values.count].map(Number);
  if (!Number.isSafeInteger(first) || !Number.isSafeInteger(count) || count < 1) {
    console.error("usage: sim registry [--seed N] [--count K] [--keep-going] [--damping | --overrides]");
    return 2;
  }
  if (values.damping) return runDamping(first, count);
  const run: RunSeed = values.overrides ? runOverrideSeed : runRegistrySeed;
  const totals = new Map<string, number>();
  let failed = 0;
  for (let seed = first; seed < first + count; seed += 1) {
    const verdict = run(seed);
    for (const [name, n] of Object.entries(verdict.counts)) totals.set(name, (totals.get(name) ?? 0) + n);
    if (verdict.failure === undefined) continue;
    if (!values["keep-going"]) return explain(verdict, run);
    failed += 1;
    console.log(`FAILED seed ${seed}: ${verdict.failure}`);
  }
  console.log(`registry: ${count} seeds from ${first}, ${failed} failed`);
  console.log(`  ${[...totals].map(([name, n]) => `${n} ${name}`).join(", ")}`);
  return failed === 0 ? 0 : 1;
}

function runDamping(first: number, count: number): number {
  let holds = 0;
  for (let seed = first; seed < first + count; seed += 1) {
    try {
      holds += runDampingSeed(seed);
    } catch (error) {
      console.log(`FAILED seed ${seed}: ${String(error)}`);
      return 1;
    }
  }
  console.log(`damping: ${count} seeds from ${first}, ${holds} holds, 0 failed`);
  return 0;
}

function explain({ seed, plan, failure }: ReturnType<RunSeed>, run: RunSeed): number {
  run(seed, { log: (line) => console.log(line) });
  console.log(`plan ${JSON.stringify(plan)}`);
  console.log(`FAILED seed ${seed}: ${failure}`);
  console.log(
    `again: npm run sim -- registry --seed ${seed} --count 1${run === runOverrideSeed ? " --overrides" : ""}`,
  );
  return 1;
}

if (import.meta.main) process.exitCode = runRegistry(process.argv.slice(2));
