/**
 * Test runner. Prints one line per process, and the full output of failures at the end.
 *
 *     npm test                         all tests but the slow ones
 *     npm run test:slow                the npm packages, the web UI in a browser, the manual, the distributions
 *     npm test -- src/wire cluster/join tests whose path contains one of the words
 *     npm test -- --all                both, and the Linux packages and containers, with one build
 *     npm run test:quick               tests that start no process, without the simulators
 *     npm run test:changed             tests that uncommitted changes affect; `-- --changed=main`: a whole branch
 *     npm test -- -t "a lock" src      any option, or a single file, runs plain `bun test`
 *
 * A long run also lists the groups that used the most CPU time. The last line is `N passed, N failed, N skipped`.
 */
import { spawn } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { availableParallelism, cpus, tmpdir } from "node:os";
import { join } from "node:path";
import { programVariable } from "../harness/program.ts";
import { buildApp, isAppCurrent } from "../build/app.ts";
import { buildExecutable } from "../build/main.ts";
import { changedFiles, isChangedOption } from "./changed-files.ts";
import { ImportGraph } from "./import-graph.ts";
import { affectedBy, groupsOf, isQuick, isSlow, packageFiles, processStarters, testFiles } from "./plan.ts";
import { endTests, runTestGroup, testTimeoutMs, type GroupOutcome, type TestGroup } from "./process.ts";
import { conclude, printOutcome } from "./report.ts";
import { uiPlugin } from "../build/ui-plugin.ts";

const root = join(import.meta.dirname, "../..");
/** Tests wait for other processes, so two extra workers keep all cores busy. */
const workerCount = availableParallelism() + 2;
/**
 * Most test processes live for seconds, where optimizing JIT tiers cost more than they gain. Disables FTL and raises
 * the DFG threshold tenfold.
 */
const runtimeSettings = { BUN_JSC_useFTLJIT: "0", BUN_JSC_thresholdForOptimizeAfterWarmUp: "10000" };
/** Processes of end-to-end tests are even shorter-lived, so the baseline JIT is delayed too. */
const shortLifeSettings = { BUN_JSC_thresholdForJITAfterWarmUp: "5000" };
/** Collects garbage only when a heap of 64 MiB is full, not on timers. Saves a quarter of a short run's CPU time. */
const rareCollectionSettings = {
  BUN_GC_TIMER_DISABLE: "1",
  BUN_JSC_collectionTimerMaxPercentCPU: "0.0001",
  BUN_JSC_largeHeapSize: String(64 * 1024 * 1024),
};
/** These assert an agent's peak memory, so they keep the collector's defaults. */
const memoryTests = /\/(?:request-bounds|unread-connections)\.test\.ts$/u;
const idleCheckMs = 500;
const idleShareMin = 0.25;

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
  const app = { root, folder: join(root, "dist/app") };
  try {
    const ui = await uiPlugin({ quick: true });
    const options = { entry, outFolder: folder, revision: "", buildDate: "", ui };
    const [executable] = await Promise.all([
      isComplete ? buildExecutable(options) : undefined,
      isAppCurrent(app) ? undefined : buildApp({ ...app, entry, ui }),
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
  { starters, isComplete }: { readonly starters: ReadonlySet<string>; readonly isComplete: boolean },
): Promise<readonly GroupOutcome[]> {
  const outcomes: GroupOutcome[] = [];
  const folder = mkdtempSync(join(tmpdir(), "test-results-"));
  // Also cleans up after an interrupt, since the executable is large.
  process.on("exit", () => rmSync(folder, { recursive: true, force: true }));
  const waiting = [...groupsOf(files)];
  let running = 0;
  const startsProcess = ({ paths }: TestGroup): boolean => paths.some((path) => starters.has(path));
  const built = waiting.some(startsProcess) ? buildProgram(isComplete, folder) : Promise.resolve({});
  const run = async (group: TestGroup): Promise<void> => {
    const program = startsProcess(group) ? await built : undefined;
    const isEndToEnd = program !== undefined && group.name.startsWith("test/");
    const collectsRarely = isEndToEnd && !group.paths.some((path) => memoryTests.test(path));
    const env = {
      ...runtimeSettings,
      ...(isEndToEnd && shortLifeSettings),
      ...(collectsRarely && rareCollectionSettings),
      ...program,
    };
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

function packageTests(): readonly string[] {
  if (process.getuid?.() === 0 && Bun.which("dpkg") !== null) return packageFiles;
  console.log("skipped: the Linux packages and containers, which need root and dpkg");
  return [];
}

/** Returns the files that the options and words select. */
function selectFiles(
  args: readonly string[],
  words: readonly string[],
  graph: ImportGraph,
): readonly string[] {
  const files = testFiles(root, words);
  const changed = changedFiles(root, args);
  if (changed !== undefined) return files.filter(affectedBy(changed, graph));
  if (args.includes("--all")) return [...(words.length === 0 ? packageTests() : []), ...files];
  if (args.includes("--slow")) return files.filter(isSlow);
  if (!args.includes("--quick")) return words.length > 0 ? files : files.filter((path) => !isSlow(path));
  const starters = processStarters(graph);
  return files.filter((path) => isQuick(path, starters));
}

async function main(args: readonly string[]): Promise<number> {
  const rest = args.filter((arg) => !["--quick", "--slow", "--all"].includes(arg) && !isChangedOption(arg));
  if (rest.some((arg) => arg.startsWith("-"))) return runPlainly(rest);
  const graph = new ImportGraph(root);
  const files = selectFiles(args, rest, graph);
  const isChanged = args.some(isChangedOption);
  if (files.length === 0) {
    console.error(isChanged ? "no change affects a test" : `no test file's path holds ${rest.join(" or ")}`);
    return isChanged ? 0 : 1;
  }
  if (files.length === 1) return runPlainly(files.map((path) => `./${path}`));
  const isComplete = rest.length === 0 && !isChanged;
  return conclude(await runAll(files, { starters: processStarters(graph), isComplete }));
}

for (const signal of ["SIGINT", "SIGTERM", "SIGHUP"] as const) {
  process.on(signal, () => {
    endTests();
    process.exit(130);
  });
}
process.exitCode = await main(process.argv.slice(2));
