/**
 * `npm run sim -- agents [--seed N] [--count K] [--keep-going] [--log]`: runs K seeds of whole agents from N on.
 * `load`, `objects`, `patches`, `registry`, `registry --damping` and `registry --overrides` run the other scenarios.
 *
 * A failing seed is run again with its log printed; the exit code is then 1.
 */
import { parseArgs } from "node:util";
import { runApplicationSeed } from "./applications/run.ts";
import { runLoadSeed } from "./load/run.ts";
import { runObjectSeed } from "./objects/run.ts";
import { runOverrideSeed } from "./overrides/run.ts";
import { runPatchSeed } from "./patches/run.ts";
import { runDampingSeed } from "./registry/damping.ts";
import { runRegistrySeed } from "./registry/run.ts";
import { sumCounts, type RunSeed, type Verdict } from "./scenario.ts";

const logLinesMax = 600;
const scenarios: Readonly<Record<string, RunSeed>> = {
  agents: runApplicationSeed,
  load: runLoadSeed,
  objects: runObjectSeed,
  patches: runPatchSeed,
  registry: runRegistrySeed,
  "registry --damping": runDampingSeed,
  "registry --overrides": runOverrideSeed,
};

/** Runs the command and returns the exit code. */
export function runAgents(area: string, args: readonly string[]): number {
  const { values } = parseArgs({
    args: [...args],
    options: {
      seed: { type: "string", default: "1" },
      count: { type: "string", default: "100" },
      damping: { type: "boolean", default: false },
      overrides: { type: "boolean", default: false },
      "keep-going": { type: "boolean", default: false },
      log: { type: "boolean", default: false },
    },
  });
  const [first = 0, count = 0] = [values.seed, values.count].map(Number);
  const name = area + (values.damping ? " --damping" : values.overrides ? " --overrides" : "");
  const run = scenarios[name];
  if (run === undefined || !Number.isSafeInteger(first) || !Number.isSafeInteger(count) || count < 1) {
    console.error(
      `usage: sim ${Object.keys(scenarios).join(" | ")} [--seed N] [--count K] [--keep-going] [--log]`,
    );
    return 2;
  }
  const verdicts: Verdict[] = [];
  for (let seed = first; seed < first + count; seed += 1) {
    const verdict = run(seed, { log: values.log ? console.log : undefined });
    verdicts.push(verdict);
    if (verdict.failure === undefined) continue;
    if (!values["keep-going"] && !values.log) printLog(run, seed);
    console.log(`FAILED seed ${seed}: ${verdict.failure}`);
    if (values["keep-going"]) continue;
    console.log(`again: npm run sim -- ${name} --seed ${seed} --count 1`);
    return 1;
  }
  const failed = verdicts.filter(({ failure }) => failure !== undefined).length;
  const totals = Object.entries(sumCounts(verdicts.map(({ counts }) => counts)));
  console.log(`${name}: ${count} seeds from ${first}, ${failed} failed`);
  console.log(`  ${totals.map(([kind, total]) => `${total} ${kind}`).join(", ")}`);
  return failed === 0 ? 0 : 1;
}

function printLog(run: RunSeed, seed: number): void {
  const lines: string[] = [];
  run(seed, { log: (line) => lines.push(line) });
  if (lines.length > logLinesMax) console.log(`… ${lines.length - logLinesMax} earlier lines left out`);
  console.log(lines.slice(-logLinesMax).join("\n"));
}
