/** `npm run operator`: runs an operator's random actions on real processes. See docs/internals/testing.md. */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { namespacesMissing } from "../harness/test-network.ts";
import { actions } from "./actions.ts";
import { runSeed } from "./run.ts";

const actionsPerSeed = 25;
const known = Object.keys(actions);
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
  [firstSeed, total].every(Number.isSafeInteger) && total > 0 && names.every((name) => known.includes(name));
const problem = isValid
  ? namespacesMissing()
  : `usage: [--seed N] [--actions N] [--old-program PATH] [--only ${known.join()}]`;
if (problem !== undefined) {
  console.error(problem);
  process.exit(2);
}

const stop = new AbortController();
for (const name of ["SIGINT", "SIGTERM"]) process.on(name, () => stop.abort());
const all: string[] = [];
let failedCount = 0;
for (let seed = firstSeed; all.length < total && !stop.signal.aborted; seed += 1) {
  const folder = mkdtempSync(join(tmpdir(), `operator-${seed}-`));
  const { begun, violations, writeCount } = await runSeed({
    seed,
    names,
    folder,
    count: Math.min(actionsPerSeed, total - all.length),
    oldProgram: seed % 2 === 0 ? values["old-program"] : undefined,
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
for (const name of [...names, "upgrade"]) console.log(`${name}: ${all.filter((one) => one === name).length}`);
console.log(`${all.length} actions, ${failedCount} failed seeds`);
process.exit(failedCount === 0 && all.length === total ? 0 : 1);
