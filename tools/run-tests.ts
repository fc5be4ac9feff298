/**
 * Test runner. Prints one line per process, and the full output of failures at the end.
 *
 *     npm test                         all tests but the slow ones
 *     npm run test:slow                the npm packages, the web UI in a browser, the manual, the distributions
 *     npm test -- src/wire cluster/join tests whose path contains one of the words
 *     npm run test:quick               tests of the pure layers, in seconds
 *     npm test -- -t "a lock" src      any option, or a single file, runs plain `bun test`
 *
 * A long run also lists the groups that used the most CPU time. The last line is `N passed, N failed, N skipped`.
 */
import { spawn } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { availableParallelism, cpus, tmpdir } from "node:os";
import { join } from "node:path";
import { programVariable } from "../test/support/program.ts";
import { buildApp } from "./build-app.ts";
import { buildExecutable } from "./build.ts";
import { chosenFiles, groupsOf, isPure, isSlow } from "./test-plan.ts";
import { endTests, runTestGroup, testTimeoutMs, type GroupOutcome, type TestGroup } from "./test-process.ts";
import { uiPlugin } from "./ui-plugin.ts";

const root = join(import.meta.dirname, "..");
const quickOption = "--quick";
const slowOption = "--slow";
/** Tests wait for other processes, so two extra workers keep all cores busy. */
const workerCount = availableParallelism() + 2;
/**
 * Most test processes live for seconds, where optimizing JIT tiers cost more than they gain. Disables FTL and raises
 * the DFG threshold tenfold.
 */
const runtimeSettings = { BUN_JSC_useFTLJIT: "0", BUN_JSC_thresholdForOptimizeAfterWarmUp: "10000" };
/** Processes of end-to-end tests are even shorter-lived, so the baseline JIT is delayed too. */
const shortLifeSettings = { BUN_JSC_thresholdForJITAfterWarmUp: "5000" };
const idleCheckMs = 500;
const idleShareMin = 0.25;
/** Runs with less CPU time get no cost report. */
const longRunMs = 60_000;

/** Runs `bun test` on the caller's terminal. */
function runPlainly(args: readonly string[]): Promise<number> {
  const argv = ["test", `--timeout=${testTimeoutMs}`, ...args];
  const child = spawn(process.execPath, argv, { cwd: root, stdio: "inherit" });
  return new Promise((resolve, reject) => {
    child.on("error", reject);
    child.on("exit", (code) => resolve(code ?? 1));
  });
}

/**
 * Builds the program that tests start hundreds of times. A full run also builds the executable, which starts fastest; a
 * partial run would not recoup its build time. Returns the environment that selects it.
 */
async function buildProgram(isComplete: boolean, folder: string): Promise<Readonly<Record<string, string>>> {
  const entry = join(root, "src/main.ts");
  try {
    const ui = await uiPlugin({ quick: true });
    const options = { entry, outFolder: folder, revision: "", buildDate: "", ui };
    const [executable] = await Promise.all([
      isComplete ? buildExecutable(options) : undefined,
      buildApp({ root, entry, folder: join(root, "dist/app"), ui }),
    ]);
    return executable === undefined ? {} : { [programVariable]: executable };
  } catch (error) {
    // The launcher then runs the sources, and the tests report the error.
    console.error(error);
    return {};
  }
}

/** Runs all files concurrently and reports each group as it finishes. */
async function runAll(
  files: readonly string[],
  { isQuick, isWhole: isComplete }: { readonly isQuick: boolean; readonly isWhole: boolean },
): Promise<readonly GroupOutcome[]> {
  const outcomes: GroupOutcome[] = [];
  const folder = mkdtempSync(join(tmpdir(), "test-results-"));
  // Also cleans up after an interrupt, since the executable is large.
  process.on("exit", () => rmSync(folder, { recursive: true, force: true }));
  const waiting = [...groupsOf(files)];
  let running = 0;
  const built = isQuick ? Promise.resolve({}) : buildProgram(isComplete, folder);
  const run = async (group: TestGroup): Promise<void> => {
    const program = group.name.startsWith("sim/") ? {} : await built;
    const env = { ...runtimeSettings, ...(group.name.startsWith("test/") && shortLifeSettings), ...program };
    running += 1;
    const outcome = await runTestGroup({ root, group, folder, env });
    running -= 1;
    outcomes.push(outcome);
    printOutcome(outcome);
  };
  const work = async (): Promise<void> => {
    for (let group = waiting.shift(); group !== undefined; group = waiting.shift()) await run(group);
  };
  /** Many tests wait on timers. Starts additional groups while CPUs are idle. */
  const fillIdleTime = async (): Promise<void> => {
    const more: Promise<void>[] = [];
    const idleShare = idleMeter();
    await built;
    while (waiting.length > 0) {
      await Bun.sleep(idleCheckMs);
      const isIdle = idleShare() > idleShareMin && running < 2 * workerCount;
      const group = isIdle ? waiting.shift() : undefined;
      if (group !== undefined) more.push(run(group));
    }
    await Promise.all(more);
  };
  await Promise.all([...Array.from({ length: workerCount }, work), fillIdleTime()]);
  return outcomes;
}

/** Returns a function that reports the idle CPU fraction since its previous call. */
function idleMeter(): () => number {
  const read = (): { readonly idle: number; readonly all: number } => {
    const times = cpus().map((one) => one.times);
    const idle = times.reduce((total, one) => total + one.idle, 0);
    const all = times.reduce((total, one) => total + one.user + one.nice + one.sys + one.idle + one.irq, 0);
    return { idle, all };
  };
  let before = read();
  return () => {
    const after = read();
    const share = (after.idle - before.idle) / Math.max(1, after.all - before.all);
    before = after;
    return share;
  };
}

function printOutcome({ name, passed, failed, skipped, ms }: GroupOutcome): void {
  const counts = [`${passed} passed`];
  if (failed > 0) counts.push(`${failed} failed`);
  if (skipped > 0) counts.push(`${skipped} skipped`);
  const seconds = (ms / 1_000).toFixed(1).padStart(6);
  console.log(`${failed > 0 ? "FAIL" : "ok  "} ${seconds} s  ${name}: ${counts.join(", ")}`);
}

/** Prints the groups that used the most CPU time. */
function printCostliest(outcomes: readonly GroupOutcome[]): void {
  const seconds = (ms: number): string => (ms / 1_000).toFixed(1).padStart(6);
  const totalMs = outcomes.reduce((total, { processorMs }) => total + processorMs, 0);
  if (totalMs < longRunMs) return;
  console.log(`\n${seconds(totalMs)} s of processor time, most of it for`);
  const costliest = outcomes.toSorted((one, other) => other.processorMs - one.processorMs).slice(0, 10);
  for (const { name, processorMs } of costliest) console.log(`${seconds(processorMs)} s  ${name}`);
}

/** Prints failures, skip reasons and totals. Returns the exit code. */
function conclude(outcomes: readonly GroupOutcome[]): number {
  for (const { name, output } of outcomes.filter(({ failed }) => failed > 0)) {
    console.log(`\n── ${name}\n${output.trim()}`);
  }
  printCostliest(outcomes);
  const reasons = outcomes.flatMap(({ output }) => output.match(/^skipped: .*$/gmu) ?? []);
  console.log(["", ...new Set(reasons)].join("\n"));
  const sum = (of: (one: GroupOutcome) => number): number =>
    outcomes.reduce((total, one) => total + of(one), 0);
  const [passed, failed] = [sum((one) => one.passed), sum((one) => one.failed)];
  console.log(`${passed} passed, ${failed} failed, ${sum((one) => one.skipped)} skipped`);
  return failed === 0 ? 0 : 1;
}

async function main(args: readonly string[]): Promise<number> {
  const isQuick = args.includes(quickOption);
  const rest = args.filter((arg) => arg !== quickOption && arg !== slowOption);
  if (rest.some((arg) => arg.startsWith("-"))) return runPlainly(rest);
  const isWanted = (path: string): boolean => {
    if (isQuick) return isPure(path);
    return args.includes(slowOption) ? isSlow(path) : rest.length > 0 || !isSlow(path);
  };
  const files = chosenFiles(rest).filter(isWanted);
  if (files.length === 0) {
    console.error(`no test file's path holds ${rest.join(" or ")}`);
    return 1;
  }
  if (files.length === 1) return runPlainly(files.map((path) => `./${path}`));
  return conclude(await runAll(files, { isQuick, isWhole: rest.length === 0 }));
}

for (const signal of ["SIGINT", "SIGTERM", "SIGHUP"] as const) {
  process.on(signal, () => {
    endTests();
    process.exit(130);
  });
}
process.exitCode = await main(process.argv.slice(2));
