/**
 * Runs all static checks concurrently: types, lint, format, tidiness, architecture, forgotten `yield*`, web UI
 * size and unused exports.
 *
 * `npm run check` runs all; `bun tools/check/main.ts lint tidy` runs the named ones. Exits 1 if any fails.
 * `--changed` or `--changed=BRANCH` leaves out what the changed files do not need, and the two slowest checks.
 */
import { spawn } from "node:child_process";
import { availableParallelism } from "node:os";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { writeClientTypes } from "../docs/api/client-types.ts";
import { changedFiles, isChangedOption } from "../runner/changed-files.ts";

interface Check {
  readonly name: string;
  /** Program and arguments, run in the repository's root. */
  readonly command: readonly [string, ...string[]];
  /** With `--changed`, the check runs only if a changed path matches. */
  readonly watches?: RegExp;
  /** With `--changed`, the matching paths are its arguments. */
  readonly takesPaths?: true;
}

interface Outcome {
  readonly passed: boolean;
  readonly output: string;
  readonly ms: number;
}

const root = join(import.meta.dirname, "../..");
const tool = (name: string): string => join(root, "node_modules/.bin", name);

/**
 * Each thread of the compiler or the linter checks the shared types again, and the two run side by side. With fewer
 * threads and a larger Go heap they need half the CPU time.
 */
const threadCount = String(Math.ceil(availableParallelism() / 4));
const env = { ...process.env, GOMAXPROCS: threadCount, GOGC: "400", GOMEMLIMIT: "3GiB" };

/** Incremental: later runs check only the changes, in a fifth of the time. */
const typeCheck = (project: string, memory: string): Check["command"] => [
  tool("tsc"),
  "--noEmit",
  "--checkers",
  threadCount,
  "--incremental",
  "--tsBuildInfoFile",
  `node_modules/.cache/${memory}.tsbuildinfo`,
  "-p",
  project,
];

const code = /\.(?:tsx?|mjs)$/u;
/** A changed file may be one that the tool's configuration ignores. */
const allowsNone = "--no-error-on-unmatched-pattern";

const checks: readonly Check[] = [
  { name: "types", command: typeCheck(".", "all"), watches: /^(?!src\/ui\/).*\.(?:ts|mjs)$/u },
  // Only the web UI may use DOM types.
  {
    name: "types of the UI",
    command: typeCheck("src/ui", "ui"),
    watches: /^src\/(?:ui|client|wire|domain|lib)\//u,
  },
  { name: "lint", command: [tool("oxlint"), allowsNone], watches: code, takesPaths: true },
  { name: "format", command: [tool("oxfmt"), "--check", allowsNone], watches: /./u, takesPaths: true },
  { name: "tidy", command: [process.execPath, "tools/check/tidy.ts"], watches: /./u },
  { name: "arch", command: [process.execPath, "tools/check/arch.ts"], watches: code },
  // A function that becomes a generator affects its callers in unchanged files.
  {
    name: "yields",
    command: [process.execPath, "tools/check/dropped-work.ts"],
    watches: /^(?:src|sim)\/.*\.ts$/u,
  },
  { name: "size of the UI", command: [process.execPath, "tools/check/ui-size.ts"] },
  { name: "dead exports", command: [tool("knip"), "--no-progress"] },
];

async function run({ command: [program, ...args] }: Check): Promise<Outcome> {
  const startedAt = performance.now();
  const child = spawn(program, args, { cwd: root, env, stdio: ["ignore", "pipe", "pipe"] });
  const ended = new Promise<number | null>((resolve, reject) => {
    child.on("error", reject);
    child.on("close", resolve);
  });
  const [out, err, exitCode] = await Promise.all([text(child.stdout), text(child.stderr), ended]);
  return { passed: exitCode === 0, output: `${out}${err}`.trim(), ms: performance.now() - startedAt };
}

function narrow(check: Check, changed: readonly string[]): readonly Check[] {
  const paths = changed.filter((path) => check.watches?.test(path));
  if (paths.length === 0) return [];
  return [check.takesPaths ? { ...check, command: [...check.command, ...paths] } : check];
}

async function main(args: readonly string[]): Promise<void> {
  const wanted = new Set(args.filter((arg) => !isChangedOption(arg)));
  const named = checks.filter(({ name }) => wanted.size === 0 || wanted.has(name));
  if (named.length === 0)
    throw new Error(`no such check; there are: ${checks.map(({ name }) => name).join(", ")}`);
  const changed = changedFiles(root, args);
  const chosen = changed === undefined ? named : named.flatMap((check) => narrow(check, changed));
  if (chosen.length === 0) console.log("no change needs a check");
  writeClientTypes();
  const outcomes = await Promise.all(
    chosen.map(async (check) => ({ name: check.name, ...(await run(check)) })),
  );
  for (const { name, output } of outcomes.filter(({ passed }) => !passed))
    console.log(`── ${name}\n${output}\n`);
  for (const { name, passed, ms } of outcomes) {
    console.log(`${passed ? "ok  " : "FAIL"} ${name} (${(ms / 1000).toFixed(1)} s)`);
  }
  if (outcomes.some(({ passed }) => !passed)) process.exitCode = 1;
}

await main(process.argv.slice(2));
