/**
 * Measures how fast a change reaches mirrors, and whether its cost depends on the size of the prefix:
 *
 *     bun bench/mirrors.ts [--program PROGRAM] [--peer PROGRAM --replicate PROGRAM] [--sites N] [--changes N]
 *
 * Each site is one durable server. The peer is Consul with `consul-replicate`, which needs a WAN federation and runs
 * here without its quiet period. It copies one key at a time, so it skips the largest prefix.
 */
import { join, resolve } from "node:path";
import { parseArgs } from "node:util";
import { until } from "./support/cluster.ts";
import { range } from "./dns-load.ts";
import { forEachConcurrently, HttpClient } from "./support/http-client.ts";
import { cpuSecondsOf } from "../tools/harness/process-usage.ts";
import { printHead, printRow, renderFigure } from "./support/table.ts";
import { startTarget, type Target } from "../tools/harness/measured-agent.ts";

const text = { type: "string" } as const;
const { values: options } = parseArgs({
  options: { program: text, peer: text, replicate: text, sites: text, changes: text },
});
const siteCount = Number(options.sites ?? 20);
const changeCount = Number(options.changes ?? 200);
const warmUpCount = 30;
const keysPerTxn = 100;
const value = btoa("v".repeat(100));

interface Site extends Target {
  readonly client: HttpClient;
}

/** A running copy of a prefix. `pids` are its processes besides the servers. */
interface Copy extends AsyncDisposable {
  readonly pids: readonly number[];
}

interface System {
  readonly name: string;
  readonly program: string;
  readonly keyCounts: readonly number[];
  siteFlags(hub: Site): readonly string[];
  copy(hub: Site, site: Site, prefix: string): Promise<Copy>;
}

const mirrors: System = {
  name: "mirror",
  program: options.program ?? join(import.meta.dirname, "../bin/proconsul"),
  keyCounts: [100, 10_000, 100_000],
  siteFlags: () => [],
  copy: async (hub, { client }, prefix) => {
    await client.put(`/v1/mirror/${prefix}`, { From: [hub.url], Prefix: prefix });
    const pause = async (): Promise<void> => void (await client.put(`/v1/mirror/${prefix}/pause`));
    return { pids: [], [Symbol.asyncDispose]: pause };
  },
};

function consulReplicate(program: string, replicate: string): System {
  return {
    name: "consul-replicate",
    program,
    keyCounts: [100, 10_000],
    siteFlags: (hub) => [`-retry-join-wan=127.0.0.1:${hub.wanPort}`],
    copy: async (hub, site, prefix) => {
      await until("the federation", () => site.client.get(`/v1/kv/bench/first?dc=${hub.name}`));
      const flags = [`-consul-addr=${site.url}`, `-prefix=${prefix}/@${hub.name}`, "-wait=1ms:1ms"];
      const child = Bun.spawn([replicate, ...flags], { stdout: "ignore", stderr: "ignore" });
      const stop = async (): Promise<void> => {
        // It ignores SIGTERM.
        child.kill("SIGKILL");
        await child.exited;
      };
      return { pids: [child.pid], [Symbol.asyncDispose]: stop };
    },
  };
}

async function fill({ client }: Site, prefix: string, keyCount: number): Promise<void> {
  await forEachConcurrently({ count: keyCount / keysPerTxn, concurrency: 4 }, (batch) =>
    client.put(
      "/v1/txn",
      range(keysPerTxn).map((at) => ({ KV: { Verb: "set", Key: `${prefix}/${batch}/${at}`, Value: value } })),
    ),
  );
}

/** Writes a key at the hub, and returns the time until each site's blocking query has seen it. */
async function change(hub: Site, sites: readonly Site[], path: string): Promise<readonly number[]> {
  const replies = await Promise.all(sites.map(({ client }) => client.get(path)));
  const waiting = sites.map(async ({ client }, at) => {
    await client.wait(path, replies[at]?.index ?? "");
    return performance.now();
  });
  await Bun.sleep(20);
  const startMs = performance.now();
  await hub.client.put(path, startMs);
  return (await Promise.all(waiting)).map((endMs) => endMs - startMs);
}

interface Case {
  readonly hub: Site;
  readonly sites: readonly Site[];
  readonly keyCount: number;
}

async function measure(system: System, { hub, sites, keyCount }: Case): Promise<void> {
  const prefix = `s${sites.length}-k${keyCount}`;
  // It sorts last, so it arrives last in a copy that proceeds key by key.
  const path = `/v1/kv/${prefix}/watched`;
  await fill(hub, prefix, keyCount);
  await hub.client.put(path, 0);
  await using stack = new AsyncDisposableStack();
  const pids = [hub, ...sites].map(({ pid }) => pid);
  const startMs = performance.now();
  for (const site of sites) pids.push(...stack.use(await system.copy(hub, site, prefix)).pids);
  for (const { client } of sites) await until("the first copy", () => client.get(path));
  const copyMs = performance.now() - startMs;
  for (const _ of range(warmUpCount)) await change(hub, sites, path);
  const cpuSeconds = (): number => pids.reduce((sum, pid) => sum + cpuSecondsOf(pid), 0);
  const before = cpuSeconds();
  const timesMs: number[] = [];
  for (const _ of range(changeCount)) timesMs.push(Math.max(...(await change(hub, sites, path))));
  const cpuMs = ((cpuSeconds() - before) * 1_000) / changeCount;
  timesMs.sort((a, b) => a - b);
  const percentile = (share: number): number => timesMs[Math.ceil(timesMs.length * share) - 1] ?? 0;
  const figures = [copyMs, percentile(0.5), percentile(0.99), cpuMs].map(renderFigure);
  printRow([system.name, String(sites.length), String(keyCount), ...figures]);
}

async function run(system: System): Promise<void> {
  await using stack = new AsyncDisposableStack();
  const start = async (name: string, flags: readonly string[]): Promise<Site> => {
    const extra = [`-datacenter=${name}`, "-hcl=performance{raft_multiplier=1}", ...flags];
    const target = await startTarget(name, resolve(system.program), { extra });
    stack.defer(() => target.stop());
    return { ...target, client: stack.use(new HttpClient(target.url)) };
  };
  const hub = await start("hub", []);
  const sites = [await start("site-0", system.siteFlags(hub))];
  for (const keyCount of system.keyCounts) await measure(system, { hub, sites, keyCount });
  while (sites.length < siteCount) sites.push(await start(`site-${sites.length}`, system.siteFlags(hub)));
  await measure(system, { hub, sites, keyCount: 200 });
}

const heads = ["first copy", "median to the last site", "99th percentile", "CPU of all processes per change"];
printHead(["milliseconds", "sites", "keys", ...heads]);
await run(mirrors);
if (options.peer !== undefined && options.replicate !== undefined)
  await run(consulReplicate(options.peer, resolve(options.replicate)));
