/**
 * Benchmarks a cluster of three durable servers on loopback, with ratios against `--peer` if given:
 *
 *     bun bench/cluster.ts [--program PROGRAM] [--peer PROGRAM] [--only TEXT] [--seconds N] [--agents 100]
 *                          [--rounds N] [--warm-up N]
 *
 * Each turn starts a new cluster, because six servers would contend for the host. `--agents` instead measures an
 * idle cluster of that many agents, started in batches. A failed measurement is reported on stderr and the others still
 * run. Needs `wrk` (Debian: wrk).
 */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { BenchCluster, catchUp, catchUpRow, rates, serverCount, until, type Usage } from "./cluster-kit.ts";
import { columnNames, renderTables, roundOptions, takeTurns, type Figure } from "./support/rounds.ts";

const { values: options } = parseArgs({
  options: {
    program: { type: "string", default: join(import.meta.dirname, "../bin/proconsul") },
    peer: { type: "string" },
    only: { type: "string", default: "" },
    seconds: { type: "string", default: "3" },
    agents: { type: "string" },
    ...roundOptions,
  },
});

async function idle(cluster: BenchCluster): Promise<readonly Figure[]> {
  const all = [...cluster.servers, ...cluster.clients];
  await until("every agent knows that every other is alive", async () => {
    const counts = await Promise.all(all.map((one) => cluster.aliveAt(one)));
    return counts.every((count) => count === all.length) || undefined;
  });
  const settleMs = 30_000;
  const watchMs = 30_000;
  await Bun.sleep(settleMs);
  const before = cluster.clients.map((one) => one.usage());
  const received = loopbackBytes();
  await Bun.sleep(watchMs);
  const bytes = loopbackBytes() - received;
  const after = cluster.clients.map((one) => one.usage());
  const seconds = watchMs / 1_000;
  const mean = (value: (usage: Usage, index: number) => number): number =>
    after.reduce((sum, usage, index) => sum + value(usage, index), 0) / after.length;
  const cpu = mean((usage, index) => usage.cpuSeconds - (before[index]?.cpuSeconds ?? 0));
  return [
    { name: "idle client, % of a core", value: (cpu / seconds) * 100 },
    { name: "idle client, MiB resident", value: mean((usage) => usage.residentMib) },
    { name: "idle client, MiB in proportion", value: mean((usage) => usage.proportionalMib) },
    { name: "idle client, MiB of its own", value: mean((usage) => usage.privateMib) },
    { name: "bytes/s an agent, over the loopback", value: bytes / seconds / all.length },
  ].map((figure) => ({ ...figure, table: "Idle", lessIsBetter: true }));
}

function loopbackBytes(): number {
  return Number(/lo:\s*(\d+)/.exec(readFileSync("/proc/net/dev", "utf8"))?.[1] ?? 0);
}

async function measure(program: string): Promise<readonly Figure[]> {
  await using cluster = new BenchCluster(program, Math.max(0, Number(options.agents ?? 0) - serverCount));
  await cluster.start();
  // Must be awaited: the cluster is disposed when this function returns.
  if (options.agents !== undefined) return await idle(cluster);
  const figures = await rates(cluster, options);
  if (!"catch-up".includes(options.only)) return figures;
  try {
    return [...figures, await catchUp(cluster)];
  } catch (error) {
    console.error(`  no figure for catch-up of ${program}: ${String(error)}`);
    return [...figures, { ...catchUpRow, value: Number.NaN }];
  }
}

const programs = [options.program, options.peer ?? []].flat();
console.log(renderTables(columnNames(options), await takeTurns(programs, options, measure)));
