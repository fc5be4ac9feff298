/**
 * Compares the servers' CPU time per operation between builds:
 *
 *     bun bench/cost/main.ts [PROGRAM...] [--rows put64,wake] [--rounds N] [--scale FACTOR] [--servers N]
 *                            [--max-ratio RATIO]
 *
 * Ratios are to the first program; below 1 is cheaper. `bench/README.md` explains the method.
 */
import { resolve } from "node:path";
import { parseArgs } from "node:util";
import { must } from "../../src/lib/assert.ts";
import { threadSecondsOf } from "../../tools/harness/process-usage.ts";
import { program as defaultProgram } from "../../tools/harness/program.ts";
import { Cluster } from "../support/cluster.ts";
import { median, printHead, printRow, renderFigure } from "../support/table.ts";
import { Connection } from "./connection.ts";
import { loads, type Load, type Turn } from "./loads.ts";
import { RatioLimit } from "./ratio-limit.ts";

const { values: options, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    rows: { type: "string", default: Object.keys(loads).join() },
    rounds: { type: "string", default: "3" },
    scale: { type: "string", default: "1" },
    "max-ratio": { type: "string" },
    servers: { type: "string", default: "3" },
  },
});
const programs = positionals.length === 0 ? [defaultProgram] : positionals.map((one) => resolve(one));
const limit = new RatioLimit(options["max-ratio"], programs.length);
const turnCount = Math.ceil(40 * Number(options.scale));
/** An idle agent drops its compiled code 10 s after its start. That must not hit only some clusters amid a row. */
const settleMs = 11_000;

interface Subject {
  readonly turn: Turn;
  readonly cpuSeconds: () => number;
}

/** Microseconds per operation, by program. */
type Round = Readonly<Record<"cold" | "warm", readonly number[]>>;

/** Remembers the threads that have ended. */
function cpuMeter({ servers }: Cluster): () => number {
  const threads = new Map<string, number>();
  return () => {
    for (const [id, seconds] of servers.flatMap(({ agent }) => threadSecondsOf(agent.pid)))
      threads.set(id, seconds);
    return [...threads.values()].reduce((sum, seconds) => sum + seconds, 0);
  };
}

async function takeTurns(subjects: readonly Subject[], { count }: Load): Promise<readonly number[]> {
  const started = subjects.map((one) => ({ ...one, before: one.cpuSeconds() }));
  for (let done = 0; done < turnCount; done += 1) {
    const drawn = subjects.map((one) => ({ ...one, rank: Math.random() }));
    for (const { turn, cpuSeconds } of drawn.toSorted((a, b) => a.rank - b.rank)) {
      await turn();
      cpuSeconds();
    }
  }
  return started.map(({ cpuSeconds, before }) => ((cpuSeconds() - before) * 1e6) / count / turnCount);
}

async function measure(clusters: readonly Cluster[], load: Load): Promise<Round> {
  using connections = new DisposableStack();
  const subjects: Subject[] = [];
  for (const cluster of clusters) {
    const { address } = await cluster.leader();
    const turn = await load.start(() => connections.use(new Connection(address)), load.count, 2 * turnCount);
    subjects.push({ turn, cpuSeconds: cpuMeter(cluster) });
  }
  return { cold: await takeTurns(subjects, load), warm: await takeTurns(subjects, load) };
}

const rows = options.rows
  .split(",")
  .map((name) => ({ name, load: must(loads[name], `${name} names a row`), rounds: [] as Round[] }));
for (let round = 0; round < Number(options.rounds); round += 1) {
  await using stack = new AsyncDisposableStack();
  const clusters: Cluster[] = [];
  for (const program of programs) {
    const cluster = stack.use(new Cluster());
    const config = { limits: { http_max_conns_per_client: 5_000 } };
    await cluster.start({ program, serverCount: Number(options.servers), config });
    clusters.push(cluster);
  }
  await Bun.sleep(settleMs);
  for (const { load, rounds } of rows) rounds.push(await measure(clusters, load));
}
printHead(["row", "program", "cold µs", "warm µs", "warm ratio", "by round"]);
for (const { name, rounds } of rows) {
  for (const [at, program] of programs.entries()) {
    const cost = (phase: keyof Round): string =>
      renderFigure(median(rounds.map((one) => one[phase][at] ?? 0)));
    const ratios = rounds.map(({ warm }) => (warm[at] ?? 0) / (warm[0] ?? 0));
    const byRound = ratios.map((one) => one.toFixed(3)).join(" ");
    printRow([name, program, cost("cold"), cost("warm"), median(ratios).toFixed(3), byRound]);
    if (at > 0) limit.check(`${name} of ${program}`, median(ratios));
  }
}
for (const failure of limit.failures) console.error(failure);
if (limit.failures.length > 0) process.exitCode = 1;
