/** `npm run operator`: runs an operator's random actions on real processes. See docs/internals/testing.md. */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { namespacesMissing } from "../harness/test-network.ts";
import { CommandTally } from "./command-tally.ts";
import { flagActions } from "./flag-cluster.ts";
import { allActions, runSeed, type RunOptions } from "./run.ts";

const actionsPerSeed = 25;
const known = Object.keys(allActions);
const { values } = parseArgs({
  options: {
    seed: { type: "string", default: "1" },
    actions: { type: "string", default: "300" },
    only: { type: "string", default: known.join() },
    "old-program": { type: "string" },
  },
});
const [firstSeed, total, names] = [Number(values.seed), Number(values.actions), values.only.split(",")];
const isValid =
  [firstSeed, total].every(Number.isSafeInteger) &&
  total > 0 &&
  names.every((name) => known.includes(name)) &&
  (values.only !== "rollback" || values["old-program"] !== undefined);
const problem = isValid
  ? namespacesMissing()
  : `usage: [--seed N] [--actions N] [--old-program PATH] [--only ${known.join()}]`;
if (problem !== undefined) {
  console.error(problem);
  process.exit(2);
}

/** Chooses a seed's kind of cluster, among those that have a selected action. */
function clusterOf(seed: number): Pick<RunOptions, "names" | "oldProgram" | "usesFlags"> {
  const withFlags = names.filter((name) => name in flagActions);
  const withFiles = names.filter((name) => !(name in flagActions));
  const current = withFiles.filter((name) => name !== "rollback");
  const oldProgram = values["old-program"];
  if (oldProgram !== undefined && withFiles.length > 0 && (seed % 2 === 0 || values.only === "rollback"))
    return { names: withFiles, oldProgram };
  const usesFlags = withFlags.length > 0 && (seed % 6 === 3 || current.length === 0);
  return { names: usesFlags ? withFlags : current, usesFlags };
}

const commands = new CommandTally();
const durationsMs = new Map<string, readonly number[]>();
const stop = new AbortController();
for (const name of ["SIGINT", "SIGTERM"]) process.on(name, () => stop.abort());
const all: string[] = [];
let failedCount = 0;
for (let seed = firstSeed; all.length < total && !stop.signal.aborted; seed += 1) {
  const folder = mkdtempSync(join(tmpdir(), `operator-${seed}-`));
  const { begun, violations, writeCount } = await runSeed({
    seed,
    ...clusterOf(seed),
    commands,
    folder,
    count: Math.min(actionsPerSeed, total - all.length),
    onDone: (name, ms) => void durationsMs.set(name, [...(durationsMs.get(name) ?? []), ms]),
    signal: stop.signal,
  });
  all.push(...begun);
  console.log(`seed ${seed}: ${writeCount} writes, ${begun.length} actions: ${begun.join(" ")}`);
  if (violations.length === 0) rmSync(folder, { recursive: true });
  else {
    failedCount += 1;
    console.log(`VIOLATION ${violations[0]}\nThe logs and files are in ${folder}`);
  }
  if (failedCount > all.length) break;
}
for (const [name, list] of durationsMs) {
  const meanMs = list.reduce((sum, ms) => sum + ms) / list.length;
  console.log(`${name}: ${list.length} completed, ${Math.round(meanMs / 1_000)} s each`);
}
console.log(`Advised, but never run with success: ${commands.untried().join(", ") || "none"}`);
console.log(`${all.length} actions, ${failedCount} failed seeds`);
// A shorter run may lack the action that takes one of a message's alternatives.
const hasSkippedAdvice =
  total >= actionsPerSeed && names.length === known.length && commands.untried().length > 0;
process.exit(failedCount === 0 && !hasSkippedAdvice && all.length === total ? 0 : 1);
