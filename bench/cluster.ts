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
import { cpuSecondsOf } from "../tools/harness/process-usage.ts";
import { catchUp, catchUpRow, rates } from "./support/cluster-loads.ts";
import { Cluster, fastRaft } from "./support/cluster.ts";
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

async function idle(cluster: Cluster): Promise<readonly Figure[]> {
  const all = [...cluster.servers, ...cluster.clients];
  for (const one of all) await one.untilLists("/v1/agent/members", '"Status":1', all.length);
  const mean = (read: (pid: number) => number): number =>
    cluster.clients.reduce((sum, { agent }) => sum + read(agent.pid), 0) / cluster.clients.length;
  const mib = (field: string): number =>
    mean((pid) =>
      Number.parseInt(readFileSync(`/proc/${pid}/smaps_rollup`, "utf8").split(`\n${field}:`)[1] ?? "", 10),
    ) / 1024;
  const settleMs = 30_000;
  const watchMs = 30_000;
  await Bun.sleep(settleMs);
  const before = mean(cpuSecondsOf);
  const received = loopbackBytes();
  await Bun.sleep(watchMs);
  const bytes = loopbackBytes() - received;
  const seconds = watchMs / 1_000;
  const cpu = mean(cpuSecondsOf) - before;
  return [
    { name: "idle client, % of a core", value: (cpu / seconds) * 100 },
    { name: "idle client, MiB resident", value: mib("Rss") },
    { name: "idle client, MiB in proportion", value: mib("Pss") },
    { name: "idle client, MiB of its own", value: mib("Private_Clean") + mib("Private_Dirty") },
    { name: "bytes/s an agent, over the loopback", value: bytes / seconds / all.length },
  ].map((figure) => ({ ...figure, table: "Idle", lessIsBetter: true }));
}

function loopbackBytes(): number {
  return Number(/lo:\s*(\d+)/.exec(readFileSync("/proc/net/dev", "utf8"))?.[1] ?? 0);
}

async function measure(program: string): Promise<readonly Figure[]> {
  await using cluster = new Cluster();
  await cluster.start({
    program,
    clientCount: Math.max(0, Number(options.agents ?? 0) - 3),
    config: fastRaft,
  });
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
