/**
 * Benchmarks requests through a client agent of a secured cluster whose data keeps changing:
 *
 *     bun bench/production/main.ts [--peer PROGRAM] [--program PROGRAM] [--services N] [--only PATTERN]
 *                                  [--seconds N] [--rounds N] [--floor]
 *
 * The clusters take turns, and a row gives the median round. `--floor` adds `floor/relay.ts`, and the last ratio is
 * then our share of it. Needs `wrk` and `dnsperf`.
 */
import { join, resolve } from "node:path";
import { parseArgs } from "node:util";
import { cpuSecondsOf, memoryMibOf } from "../../tools/harness/process-usage.ts";
import { printHead, printRow, ratios, renderFigure } from "../support/table.ts";
import { ProductionCluster } from "./cluster.ts";
import { loads, type Load } from "./loads.ts";

const warmUpSeconds = 1;
/** An agent releases memory once in the first 45 idle seconds, which is not its lasting cost. */
const settleSeconds = 50;
const idleSeconds = 30;

const text = { type: "string" } as const;
const { values: options } = parseArgs({
  options: {
    peer: text,
    program: text,
    services: text,
    only: text,
    seconds: text,
    rounds: text,
    floor: { type: "boolean" },
  },
});
const serviceCount = Number(options.services ?? 500);
const rounds = Number(options.rounds ?? 3);

interface Result {
  readonly rate: number;
  /** CPU time of all four agents per operation. */
  readonly cpuMicros: number;
}

async function measureRound(cluster: ProductionCluster, load: Load): Promise<Result> {
  await using running = await load.open(cluster);
  await running.run(warmUpSeconds);
  const [cpuBefore, startMs] = [cluster.cpuSeconds(), performance.now()];
  const count = await running.run(Number(options.seconds ?? 4));
  return {
    rate: (count * 1_000) / (performance.now() - startMs),
    cpuMicros: ((cluster.cpuSeconds() - cpuBefore) * 1e6) / count,
  };
}

async function measureLoad(clusters: readonly ProductionCluster[], load: Load): Promise<void> {
  const samples = clusters.map((cluster) => ({ cluster, results: [] as Result[] }));
  for (let round = 0; round < rounds; round += 1)
    for (const { cluster, results } of samples) results.push(await measureRound(cluster, load));
  const medians = samples.flatMap(
    ({ results }) => results.toSorted((a, b) => a.rate - b.rate)[rounds >> 1] ?? [],
  );
  const rates = medians.map(({ rate }) => rate);
  const cpu = medians.map(({ cpuMicros }) => renderFigure(cpuMicros)).join(" / ");
  printRow([load.name, ...rates.map(renderFigure), ...ratios(rates, "more"), cpu]);
}

async function measureIdle(clusters: readonly ProductionCluster[]): Promise<void> {
  await Bun.sleep(settleSeconds * 1_000);
  const before = clusters.map(({ clientPid }) => cpuSecondsOf(clientPid));
  await Bun.sleep(idleSeconds * 1_000);
  const print = (name: string, measure: (cluster: ProductionCluster, at: number) => number): void => {
    const values = clusters.map(measure);
    printRow([`${name}, after the loads`, ...values.map(renderFigure), ...ratios(values, "less"), ""]);
  };
  print(
    "client agent, % of a core",
    ({ clientPid }, at) => ((cpuSecondsOf(clientPid) - (before[at] ?? 0)) * 100) / idleSeconds,
  );
  print("client agent, private MiB", ({ clientPid }) => memoryMibOf(clientPid, "private"));
  print(
    "server, private MiB",
    ({ serverPids }) =>
      serverPids.reduce((sum, pid) => sum + memoryMibOf(pid, "private"), 0) / serverPids.length,
  );
}

async function main(): Promise<void> {
  const ours = options.program ?? join(import.meta.dirname, "../../bin/proconsul");
  await using stack = new AsyncDisposableStack();
  const clusters = [ours, options.peer ?? []]
    .flat()
    .map((program) => stack.use(new ProductionCluster(resolve(program), serviceCount)));
  const agent = [process.execPath, join(import.meta.dirname, "../floor/relay.ts")];
  const floor =
    options.floor === true ? [stack.use(new ProductionCluster(resolve(ours), serviceCount, { agent }))] : [];
  for (const cluster of [...clusters, ...floor]) await cluster.waitUntilReady();
  const others = [...clusters.slice(1).map(() => "peer"), ...floor.map(() => "floor")];
  printHead(["per second", "Proconsul", ...others, ...others.map((name) => `ratio to ${name}`), "CPU µs"]);
  for (const cluster of clusters) await cluster.populate();
  const chosen = new RegExp(options.only ?? "", "u");
  for (const load of loads.filter(({ name }) => chosen.test(name)))
    await measureLoad(load.lacksFloor ? clusters : [...clusters, ...floor], load);
  if (options.only === undefined) await measureIdle(clusters);
}

await main();
