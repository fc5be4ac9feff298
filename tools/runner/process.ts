import { existsSync, readFileSync, rmSync } from "node:fs";
import { join } from "node:path";

/** Test files that share a process. */
export interface TestGroup {
  /** The file, or the directory of the files. */
  readonly name: string;
  readonly paths: readonly string[];
}

/** Results of one test process. */
export interface GroupOutcome {
  readonly name: string;
  readonly passed: number;
  /** At least 1 if the process failed outside of a test. */
  readonly failed: number;
  readonly skipped: number;
  readonly ms: number;
  /** CPU time of the process and the children that it waited for. */
  readonly processorMs: number;
  /** CPU time of each file, if several share the process. */
  readonly processorMsByFile: Readonly<Record<string, number>>;
  /** Output, without passing tests. */
  readonly output: string;
}

/** Default timeout of a test. Long enough for a busy host: only a bug reaches it. */
export const testTimeoutMs = 120_000;
/** Names the report that `file-times.ts` writes. */
export const fileTimesVariable = "PROCONSUL_TEST_FILE_TIMES";
/** Kills a process whose test timeouts cannot fire, such as one in an endless loop. */
const processTimeoutMs = 15 * 60_000;

/** Leaders of the process groups in which tests run. */
const running = new Set<number>();

function endGroup(pid: number): void {
  if (running.has(pid)) process.kill(-pid, "SIGKILL");
}

/** Kills all running tests and their child processes. */
export function endTests(): void {
  for (const pid of running) endGroup(pid);
}

/** Runs a group of test files in a new process. The JUnit report goes to `folder`. */
export async function runTestGroup(o: {
  readonly root: string;
  readonly group: TestGroup;
  readonly folder: string;
  /** Added to this process's environment. */
  readonly env?: Readonly<Record<string, string>>;
}): Promise<GroupOutcome> {
  const startedAt = performance.now();
  const { name, paths } = o.group;
  const results = join(o.folder, `${name.replaceAll("/", "+")}.xml`);
  const fileTimes = `${results}.json`;
  const argv = [
    "test",
    // Kills leftover children with the test process, and the test process with this one.
    "--no-orphans",
    `--timeout=${testTimeoutMs}`,
    "--only-failures",
    "--reporter=junit",
    `--reporter-outfile=${results}`,
    ...(paths.length > 1 ? [`--preload=${join(import.meta.dirname, "file-times.ts")}`] : []),
    ...paths.map((path) => `./${path}`),
  ];
  const child = Bun.spawn([process.execPath, ...argv], {
    cwd: o.root,
    env: { ...process.env, ...o.env, [fileTimesVariable]: fileTimes },
    stdio: ["ignore", "pipe", "pipe"],
    // A separate process group, so that it can be killed as a whole.
    detached: true,
  });
  let output = "";
  const consume = async (stream: ReadableStream<Uint8Array>): Promise<void> => {
    const utf8 = new TextDecoder();
    for await (const piece of stream) output += utf8.decode(piece, { stream: true });
  };
  const { pid } = child;
  running.add(pid);
  const timer = setTimeout(() => {
    output += `\nended after ${processTimeoutMs / 60_000} minutes`;
    endGroup(pid);
  }, processTimeoutMs);
  const [code] = await Promise.all([child.exited, consume(child.stdout), consume(child.stderr)]);
  clearTimeout(timer);
  running.delete(pid);
  const ms = performance.now() - startedAt;
  const totals = totalsOf(results);
  if (totals === undefined) output += `\nthe process ended with ${child.signalCode ?? `code ${code}`}`;
  const { tests, failures, skipped } = totals ?? { tests: 0, failures: 0, skipped: 0 };
  // An error outside of any test fails the process without failing a test.
  const failed = code === 0 && totals !== undefined ? failures : Math.max(1, failures);
  const passed = tests - failures - skipped;
  const processorMs = Number(child.resourceUsage()?.cpuTime.total ?? 0) / 1_000;
  return {
    name,
    passed,
    failed,
    skipped,
    ms,
    processorMs,
    processorMsByFile: fileTimesOf(fileTimes),
    output,
  };
}

/** Reads and deletes the report of `file-times.ts`. A single file has none, nor has a process that was killed. */
function fileTimesOf(file: string): GroupOutcome["processorMsByFile"] {
  if (!existsSync(file)) return {};
  const times = JSON.parse(readFileSync(file, "utf8")) as GroupOutcome["processorMsByFile"];
  rmSync(file);
  return times;
}

interface Totals {
  readonly tests: number;
  readonly failures: number;
  readonly skipped: number;
}

/** Reads the totals of a JUnit report and deletes the file. Returns `undefined` if there is none. */
function totalsOf(file: string): Totals | undefined {
  if (!existsSync(file)) return undefined;
  const head = /<testsuites [^>]*>/u.exec(readFileSync(file, "utf8"))?.[0] ?? "";
  rmSync(file);
  const total = (name: string): number => Number(new RegExp(` ${name}="(\\d+)"`, "u").exec(head)?.[1] ?? 0);
  return { tests: total("tests"), failures: total("failures"), skipped: total("skipped") };
}
