/**
 * Benchmarks a cluster of three durable servers on loopback, with ratios against `--peer` if given:
 *
 *     bun bench/cluster.ts [--program PROGRAM] [--peer PROGRAM] [--only TEXT] [--seconds N] [--agents 100]
 *
 * The clusters run one after the other, because six servers would contend for the host. `--agents` instead measures an
 * idle cluster of that many agents, started in batches. A failed measurement is reported on stderr and the others still
 * run. Needs `wrk` (Debian: wrk).
 */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import {
  BenchCluster,
  catchUp,
  failOver,
  rates,
  serverCount,
  until,
  type Figure,
  type Usage,
} from "./cluster-kit.ts";

interface Options {
  readonly peer: string | undefined;
  readonly only: string;
  readonly seconds: number;
  readonly agents: number | undefined;
}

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
  ].map((figure) => ({ ...figure, lessIsBetter: true }));
}

function loopbackBytes(): number {
  return Number(/lo:\s*(\d+)/.exec(readFileSync("/proc/net/dev", "utf8"))?.[1] ?? 0);
}

async function measure(program: string, options: Options): Promise<readonly Figure[]> {
  await using cluster = new BenchCluster(program, Math.max(0, (options.agents ?? 0) - serverCount));
  await cluster.start();
  // Must be awaited: the cluster is disposed when this function returns.
  if (options.agents !== undefined) return await idle(cluster);
  const figures: Figure[] = [...(await rates(cluster, options))];
  for (const [name, figure] of [
    ["fail-over", failOver],
    ["catch-up", catchUp],
  ] as const) {
    if (!name.includes(options.only)) continue;
    try {
      figures.push(await figure(cluster));
    } catch (error) {
      console.error(`  no figure for ${name} of ${program}: ${String(error)}`);
    }
  }
  return figures;
}

async function main(argv: readonly string[]): Promise<void> {
  const value = (name: string): string | undefined => {
    const at = argv.indexOf(name);
    return at < 0 ? undefined : argv[at + 1];
  };
  const agents = value("--agents");
  const options: Options = {
    peer: value("--peer"),
    only: value("--only") ?? "",
    seconds: Number(value("--seconds") ?? 3),
    agents: agents === undefined ? undefined : Number(agents),
  };
  const subject = await measure(value("--program") ?? join(import.meta.dirname, "../bin/proconsul"), options);
  const peer = options.peer === undefined ? [] : await measure(options.peer, options);
  console.log("| three servers, clients | Proconsul | peer | ratio |\n|---|---|---|---|");
  for (const { name, value: ours, lessIsBetter = false } of subject) {
    const theirs = peer.find((figure) => figure.name === name)?.value;
    const ratio = theirs === undefined ? "" : `${(lessIsBetter ? theirs / ours : ours / theirs).toFixed(1)}×`;
    console.log(`| ${name} | ${shown(ours)} | ${theirs === undefined ? "" : shown(theirs)} | ${ratio} |`);
  }
}

function shown(figure: number): string {
  if (figure >= 10_000) return `${(figure / 1_000).toFixed(1)} k`;
  return figure.toFixed(figure >= 100 ? 0 : 2);
}

await main(process.argv.slice(2));
