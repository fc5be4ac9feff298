/**
 * Runs the end-to-end tests of the last release against the working tree, and compares their simulated outages.
 *
 *     npm run test:released                        everything
 *     npm run test:released -- reload new-library  suites whose name contains one of the words
 *     npm run test:released -- outages             only the outages; `outages:2of3` selects rows
 */
import { spawnSync } from "node:child_process";
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { availableParallelism, tmpdir } from "node:os";
import { join } from "node:path";
import { programVariable } from "../harness/program.ts";
import { buildProgram, settingsFor } from "../runner/environment.ts";
import { endTests, runTestGroup } from "../runner/process.ts";
import { printOutcome } from "../runner/report.ts";
import { checkOut, root, usageVariable, writeLauncher } from "./checkout.ts";
import { compareOutages } from "./outages.ts";
import { lastRelease } from "./releases.ts";
import { selectRuns, suitesOf, type Suite } from "./suites.ts";
import { fullRunProblems, suiteProblems, type SuiteResult } from "./verdict.ts";

async function runSuite(suite: Suite, scratch: string, program: string): Promise<SuiteResult> {
  const folder = mkdtempSync(join(scratch, "suite-"));
  const [launcher, usageFile] = [join(folder, "proconsul"), join(folder, "usage")];
  writeFileSync(usageFile, "");
  writeLauncher(launcher, program, usageFile);
  const paths = [suite.path];
  const outcome = await runTestGroup({
    root: join(scratch, suite.parts.includes("library") ? "new" : "old"),
    group: { name: suite.name, paths },
    folder,
    // With colours, Bun marks failures differently.
    env: {
      ...settingsFor(paths, true),
      FORCE_COLOR: "0",
      [programVariable]: launcher,
      [usageVariable]: usageFile,
    },
  });
  printOutcome(outcome);
  return { suite, outcome, usage: readFileSync(usageFile, "utf8").split("\n") };
}

function printTotals(results: readonly SuiteResult[]): void {
  const counts = (["passed", "failed", "skipped"] as const).map(
    (kind) => `${results.reduce((sum, { outcome }) => sum + outcome[kind], 0)} ${kind}`,
  );
  const starts = results.flatMap(({ usage }) => usage).filter((part) => part === "program").length;
  console.log(
    `\n${results.length} suites started the working tree's program ${starts} times: ${counts.join(", ")}`,
  );
}

/** Returns the problems found. */
async function testRelease(words: readonly string[]): Promise<readonly string[]> {
  const { commit } = lastRelease;
  const git = spawnSync("git", ["-C", root, "rev-parse", "--verify", `${commit}^{commit}`], {
    encoding: "utf8",
  });
  if (git.status !== 0)
    return [`git finds no commit ${commit}; in a shallow clone, run: git fetch --unshallow`];
  const scratch = mkdtempSync(join(tmpdir(), "released-"));
  process.on("exit", () => rmSync(scratch, { recursive: true, force: true }));

  const { suiteWords, outageWords } = selectRuns(words);
  return [
    ...(suiteWords === undefined ? [] : await runSuites(scratch, suiteWords)),
    ...(outageWords === undefined ? [] : await compareOutages(scratch, outageWords)),
  ];
}

async function runSuites(scratch: string, words: readonly string[]): Promise<readonly string[]> {
  for (const library of ["old", "new"] as const)
    checkOut(lastRelease.commit, join(scratch, library), library);
  const isComplete = words.length === 0;
  const waiting = suitesOf((path) => existsSync(join(scratch, "old", path))).filter(
    ({ name }) => isComplete || words.some((word) => name.includes(word)),
  );
  if (waiting.length === 0) return [`no suite's name contains ${words.join(" or ")}`];
  const needsProgram = waiting.some(({ parts }) => parts.includes("program"));
  const built = needsProgram ? await buildProgram(isComplete, scratch) : {};
  const program = built[programVariable] ?? join(root, "bin/proconsul");
  const results: SuiteResult[] = [];
  const problems: string[] = [];
  const work = async (): Promise<void> => {
    for (let suite = waiting.shift(); suite !== undefined; suite = waiting.shift()) {
      const result = await runSuite(suite, scratch, program);
      const found = suiteProblems(result, lastRelease.failures);
      if (found.length > 0) console.log(`${result.outcome.output.trim()}\n`);
      else if (result.outcome.failed > 0) console.log("     as expected");
      results.push(result);
      problems.push(...found);
    }
  };
  await Promise.all(Array.from({ length: availableParallelism() + 2 }, work));
  printTotals(results);
  return isComplete ? [...problems, ...fullRunProblems(results, lastRelease)] : problems;
}

for (const signal of ["SIGINT", "SIGTERM", "SIGHUP"] as const) {
  process.on(signal, () => {
    endTests();
    process.exit(130);
  });
}
const deviations = await testRelease(process.argv.slice(2));
console.log(
  deviations.length === 0 ? `all results are as expected for ${lastRelease.commit}` : deviations.join("\n"),
);
process.exitCode = deviations.length === 0 ? 0 : 1;
