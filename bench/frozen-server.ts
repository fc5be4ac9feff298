/**
 * Measures the longest read through a client agent while one of three servers is frozen, in its datacenter or another:
 * `bun bench/frozen-server.ts [--seconds S] [--peer PROGRAM]`.
 *
 * Exits with 1 if one of our reads fails, or takes longer than the peer's longest, or than an election and two seconds.
 */
import { parseArgs } from "node:util";
import { checkAvailability } from "../sim/histories/availability.ts";
import { Federation, type FreezeResult } from "../tools/torture/federation.ts";
import { printHead, printRow } from "./support/table.ts";

const { values } = parseArgs({
  options: { seconds: { type: "string", default: "6" }, peer: { type: "string" } },
});
const load = { durationMs: Number(values.seconds) * 1_000, readIntervalMs: 250 };
/** A caller may stay with any one server, so each of the three is frozen as a follower. */
const cases = [
  { name: "local leader", datacenter: "dc1", ranks: [0], stepsDown: false },
  { name: "local follower", datacenter: "dc1", ranks: [1, 2, 0], stepsDown: true },
  { name: "remote leader", datacenter: "dc2", ranks: [0], stepsDown: false },
  { name: "remote follower", datacenter: "dc2", ranks: [1, 2, 0], stepsDown: true },
] as const;

/** Prints a table, and returns the results by case. */
async function measure(program: string | undefined): Promise<readonly FreezeResult[]> {
  await using federation = new Federation(program);
  await federation.prepare();
  printHead([program ?? "Proconsul", "longest read, ms", "election, ms", "reads", "failed"]);
  const results: FreezeResult[] = [];
  for (const { name, ranks, ...target } of cases) {
    const rounds: FreezeResult[] = [];
    for (const rank of ranks) rounds.push(await federation.freeze({ rank, ...target, ...load }));
    const reads = rounds.flatMap((round) => round.reads);
    const outages = rounds.flatMap((round) => round.outages);
    const electionMs = outages.reduce((sum, { startMs, endMs }) => sum + endMs - startMs, 0);
    const failed = reads.filter(({ problem }) => problem !== undefined);
    printRow([
      name,
      ...[longestMs(reads), electionMs, reads.length, failed.length].map((one) => one.toFixed(0)),
    ]);
    results.push({ reads, outages });
  }
  return results;
}

function longestMs(reads: FreezeResult["reads"]): number {
  return Math.max(...reads.map(({ startMs, endMs }) => endMs - startMs));
}

const ours = await measure(undefined);
const theirs = values.peer === undefined ? [] : await measure(values.peer);
for (const [at, { reads, outages }] of ours.entries()) {
  const isSlower = longestMs(reads) > longestMs(theirs[at]?.reads ?? reads);
  const [problem] = isSlower ? ["the peer's longest read is shorter"] : checkAvailability(reads, outages);
  if (problem === undefined) continue;
  console.log(`FAILED ${cases[at]?.name}: ${problem}`);
  process.exitCode = 1;
}
