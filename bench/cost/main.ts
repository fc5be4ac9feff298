/**
 * Compares the servers' CPU time and the elapsed time per operation between builds:
 *
 *     bun bench/cost/main.ts [PROGRAM...] [--rows put64,wake] [--rounds N] [--scale FACTOR] [--servers N]
 *                            [--warm-up TURNS] [--max-ratio RATIO]
 *
 * `--scale` multiplies the 40 measured turns. By default, as many turns warm up.
 * Ratios are to the first program; below 1 is cheaper. `bench/README.md` explains the method.
 */
import { resolve } from "node:path";
import { parseArgs } from "node:util";
import { must } from "../../src/lib/assert.ts";
import { program as defaultProgram } from "../../tools/harness/program.ts";
import { Cluster } from "../support/cluster.ts";
import { totalCpuMeter } from "../support/meters.ts";
import { renderCell } from "../support/rounds.ts";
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
    "warm-up": { type: "string" },
    "max-ratio": { type: "string" },
    servers: { type: "string", default: "3" },
  },
});
const programs = positionals.length === 0 ? [defaultProgram] : positionals.map((one) => resolve(one));
const limit = new RatioLimit(options["max-ratio"], programs.length);
const turnCount = Math.ceil(40 * Number(options.scale));
const warmUpTurnCount = Number(options["warm-up"] ?? turnCount);
if (![turnCount, warmUpTurnCount].every((count) => Number.isInteger(count) && count > 0))
  throw new Error("--scale must be a positive number, and --warm-up a positive integer");
/** An idle agent drops its compiled code 10 s after its start. That must not hit only some clusters amid a row. */
const settleMs = 11_000;

interface Subject {
  readonly turn: Turn;
  readonly pids: readonly number[];
}

/** Microseconds per operation, by program. */
type Costs = Readonly<Record<"cpu" | "elapsed", readonly number[]>>;

/** The windows of the warm-up, and then the measured one. */
type Round = readonly Costs[];

/** Starts all at once, because a young server's CPU time varies with its age. */
async function startClusters(stack: AsyncDisposableStack): Promise<readonly Cluster[]> {
  const config = { limits: { http_max_conns_per_client: 5_000 } };
  const starts = programs.map(async (program) => {
    const cluster = stack.use(new Cluster());
    await cluster.start({ program, serverCount: Number(options.servers), config });
    return cluster;
  });

  // After a failure, the other clusters must have started before they are disposed.
  await Promise.allSettled(starts);
  return Promise.all(starts);
}

async function takeTurns(subjects: readonly Subject[], { count }: Load, turns: number): Promise<Costs> {
  const meters = subjects.map(({ turn, pids }) => ({ turn, cpuMs: totalCpuMeter(pids), elapsedMs: 0 }));

  for (let done = 0; done < turns; done += 1) {
    const drawn = meters.map((meter) => ({ meter, rank: Math.random() }));
    for (const { meter } of drawn.toSorted((a, b) => a.rank - b.rank)) {
      const startMs = performance.now();
      await meter.turn();
      meter.elapsedMs += performance.now() - startMs;
    }
  }

  return {
    cpu: meters.map(({ cpuMs }) => (cpuMs() * 1e3) / count / turns),
    elapsed: meters.map(({ elapsedMs }) => (elapsedMs * 1e3) / count / turns),
  };
}

async function measure(clusters: readonly Cluster[], load: Load): Promise<Round> {
  using connections = new DisposableStack();
  const subjects: Subject[] = [];
  for (const cluster of clusters) {
    const { address } = await cluster.leader();
    const turn = await load.start(
      () => connections.use(new Connection(address)),
      load.count,
      warmUpTurnCount + turnCount,
    );
    subjects.push({ turn, pids: cluster.servers.map(({ agent }) => agent.pid) });
  }

  const warmUp: Costs[] = [];
  for (let left = warmUpTurnCount; left > 0; left -= turnCount)
    warmUp.push(await takeTurns(subjects, load, Math.min(left, turnCount)));

  return [...warmUp, await takeTurns(subjects, load, turnCount)];
}

function ratioOf(costs: readonly number[], at: number): number {
  return (costs[at] ?? 0) / (costs[0] ?? 0);
}

/** Logs each window's CPU time and ratio. The ratio to a native build stops changing once the JIT has settled. */
function logRound(name: string, round: Round): void {
  for (const [at, program] of programs.entries()) {
    const costs = round.map(({ cpu }) => `${renderFigure(cpu[at] ?? 0)} (${ratioOf(cpu, at).toFixed(2)})`);
    console.error(`${name} of ${program}, CPU µs by window: ${costs.join(" ")}`);
  }
}

/** Summarizes the measured windows of the program at position `at`. */
function summarize(
  rounds: readonly Round[],
  kind: keyof Costs,
  at: number,
): { ratio: number; cells: readonly string[] } {
  const costs = rounds.map((round) => round.at(-1)?.[kind] ?? []);
  const ratios = costs.map((one) => ratioOf(one, at));

  const ratio = median(ratios);
  const byRound = ratios.map((one) => one.toFixed(3)).join(" ");
  return { ratio, cells: [renderCell(costs.map((one) => one[at] ?? 0)), ratio.toFixed(3), byRound] };
}

const rows = options.rows
  .split(",")
  .map((name) => ({ name, load: must(loads[name], `${name} names a row`), rounds: [] as Round[] }));
for (let round = 0; round < Number(options.rounds); round += 1) {
  await using stack = new AsyncDisposableStack();
  const clusters = await startClusters(stack);
  await Bun.sleep(settleMs);

  for (const { name, load, rounds } of rows) {
    const windows = await measure(clusters, load);
    logRound(name, windows);
    rounds.push(windows);
  }
}

printHead([
  "row",
  "program",
  "cold µs",
  "warm µs",
  "warm ratio",
  "by round",
  "elapsed µs",
  "elapsed ratio",
  "by round",
]);
for (const { name, rounds } of rows) {
  for (const [at, program] of programs.entries()) {
    const cold = renderFigure(median(rounds.map(([first]) => first?.cpu[at] ?? 0)));
    const cpu = summarize(rounds, "cpu", at);
    printRow([name, program, cold, ...cpu.cells, ...summarize(rounds, "elapsed", at).cells]);
    if (at > 0) limit.check(`${name} of ${program}`, cpu.ratio);
  }
}

for (const failure of limit.failures) console.error(failure);
if (limit.failures.length > 0) process.exitCode = 1;
