/**
 * Benchmarks requests through a client agent of a secured cluster whose data keeps changing:
 *
 *     bun bench/production/main.ts [--peer PROGRAM] [--program PROGRAM] [--services N] [--only PATTERN]
 *                                  [--seconds N] [--rounds N] [--warm-up N] [--floor]
 *
 * `--floor` adds `floor/relay.ts`. Needs `wrk` and `dnsperf`.
 */
import { join, resolve } from "node:path";
import { parseArgs } from "node:util";
import { cpuSecondsOf, memoryMibOf } from "../../tools/harness/process-usage.ts";
import {
  columnNames,
  renderTables,
  roundOptions,
  takeTurns,
  warmUp,
  type Figure,
  type Sample,
} from "../support/rounds.ts";
import { ProductionCluster } from "./cluster.ts";
import { loads, type Load } from "./loads.ts";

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
    ...roundOptions,
    floor: { type: "boolean" },
  },
});
const serviceCount = Number(options.services ?? 500);

async function warmUpLoad(cluster: ProductionCluster, load: Load): Promise<void> {
  await using running = await load.open(cluster);
  await warmUp(Number(options["warm-up"]) / (load.weight ?? 1), () => running.run(1));
}

async function measureRound(cluster: ProductionCluster, { name, open }: Load): Promise<readonly Figure[]> {
  await using running = await open(cluster);
  const [cpuBefore, startMs] = [cluster.cpuSeconds(), performance.now()];
  const count = await running.run(Number(options.seconds ?? 4));
  const rate = (count * 1_000) / (performance.now() - startMs);
  const cpuMicros = ((cluster.cpuSeconds() - cpuBefore) * 1e6) / count;
  return [
    { table: "Per second", name, value: rate },
    { table: "CPU µs of all agents per operation", name, value: cpuMicros, lessIsBetter: true },
  ];
}

async function measureIdle({ clientPid, serverPids }: ProductionCluster): Promise<readonly Figure[]> {
  await Bun.sleep(settleSeconds * 1_000);
  const before = cpuSecondsOf(clientPid);
  await Bun.sleep(idleSeconds * 1_000);
  return Object.entries({
    "client agent, % of a core": ((cpuSecondsOf(clientPid) - before) * 100) / idleSeconds,
    "client agent, private MiB": memoryMibOf(clientPid, "private"),
    "server, private MiB":
      serverPids.reduce((sum, pid) => sum + memoryMibOf(pid, "private"), 0) / serverPids.length,
  }).map(([name, value]) => ({ table: "Idle after the loads", name, value, lessIsBetter: true }));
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
  for (const cluster of clusters) await cluster.populate();
  const chosen = new RegExp(options.only ?? "", "u");
  const samples: Sample[] = [];
  for (const load of loads.filter(({ name }) => chosen.test(name))) {
    const subjects = load.lacksFloor ? clusters : [...clusters, ...floor];
    for (const cluster of subjects) await warmUpLoad(cluster, load);
    samples.push(...(await takeTurns(subjects, options, (cluster) => measureRound(cluster, load))));
  }
  if (options.only === undefined)
    samples.push(...(await takeTurns(clusters, { rounds: "1", isConcurrent: true }, measureIdle)));
  console.log(renderTables(columnNames(options), samples));
}

await main();
