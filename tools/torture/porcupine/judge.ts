/** Judges saved histories: Porcupine takes the operations and commits, `checkStream` the subscriptions. */
import { spawnSync } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { runCommand } from "../../harness/cluster.ts";
import { checkStream } from "./check-stream.ts";
import type { History, Operation } from "./history.ts";

export const judgeSources = join(import.meta.dirname, "../../../interop/porcupine");

export interface Verdict {
  /** Empty if the history passes. */
  readonly failures: readonly string[];
  readonly counts: Readonly<Record<string, number>>;
}

/** Throws without Go. Disposing removes the program. */
export function buildJudge(): Disposable & { readonly program: string } {
  const folder = mkdtempSync(join(tmpdir(), "porcupine-"));
  const remove = (): void => rmSync(folder, { recursive: true, force: true });
  const program = join(folder, "porcupine");
  const built = spawnSync("go", ["build", "-o", program, "."], { cwd: judgeSources, encoding: "utf8" });
  if (built.status === 0) return { program, [Symbol.dispose]: remove };
  remove();
  throw new Error(`Go cannot build interop/porcupine: ${built.error?.message ?? built.stderr}`);
}

export function sumCounts(all: readonly Verdict["counts"][]): Verdict["counts"] {
  const sums: Record<string, number> = {};
  for (const counts of all)
    for (const [name, count] of Object.entries(counts)) sums[name] = (sums[name] ?? 0) + count;
  return sums;
}

/** Only Porcupine's `Ok` passes. Rejects if the program fails. */
export async function judgeFile(program: string, path: string, timeoutMs = 60_000): Promise<Verdict> {
  const { code, stdout, stderr } = await runCommand(program, [`-timeout=${timeoutMs}ms`, path]);
  if (code !== 0) throw new Error(`Porcupine ended with code ${code}: ${stderr}`);
  const result = stdout.trim();
  const history = JSON.parse(readFileSync(path, "utf8")) as History;
  const streams = history.subscriptions.map((one) => checkStream(one, history));
  const failures = streams.flatMap(({ violation }, at) =>
    violation === undefined ? [] : [`VIOLATION of subscription ${at} in ${path}: ${violation}`],
  );
  const results = {
    "Porcupine Ok": 0,
    "Porcupine Illegal": 0,
    "Porcupine Unknown": 0,
    [`Porcupine ${result}`]: 1,
    "stream violations": failures.length,
  };
  if (result === "Illegal") failures.unshift(`VIOLATION of linearizability: see ${path}.html`);
  else if (result !== "Ok") failures.unshift(`UNDECIDED after ${timeoutMs} ms: ${path}`);
  const counts = sumCounts([results, countOperations(history), ...streams.map((one) => one.counts)]);
  return { failures, counts };
}

function countOperations({ operations, commits }: History): Verdict["counts"] {
  const answered = operations.filter(({ outcome }) => outcome !== "unknown");
  const unknown = operations.filter(({ outcome }) => outcome === "unknown");
  const stored = new Set<string | undefined>(commits.flatMap(({ changes }) => Object.values(changes)));
  const isStored = ({ steps }: Operation): boolean => steps.some(({ value }) => stored.has(value));
  const countVerb = (name: string): number =>
    answered.filter(({ steps }) => steps.some(({ verb }) => verb === name)).length;
  return {
    operations: answered.length,
    transactions: answered.filter(({ isTxn }) => isTxn).length,
    "tree reads": countVerb("get-tree"),
    "tree deletions": countVerb("delete-tree"),
    refusals: answered.filter(({ outcome }) => outcome === "refused").length,
    "unknown writes": unknown.length,
    "unknown writes that stored a value": unknown.filter(isStored).length,
  };
}
