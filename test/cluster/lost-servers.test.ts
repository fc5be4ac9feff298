/**
 * Five servers, of which more and more are lost: partitioned, killed, then permanently. Each test continues from the
 * state of the previous one.
 */
import { afterAll, beforeAll, expect, test } from "bun:test";
import { existsSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { until } from "../../src/runtime/testing/until.ts";
import { Cluster, type ClusterAgent, type HttpResult } from "../../tools/harness/cluster.ts";
import { have } from "../../tools/harness/needs.ts";
import {
  partitionsUnavailable,
  fast,
  get,
  leaderOf,
  members,
  network,
  outputs,
  put,
  startServers,
  statusOf,
  voters,
  write,
} from "../../tools/harness/server-cluster.ts";

const canCut = have("links that can be cut", partitionsUnavailable);
const slowMs = 300_000;
const count = 5;

let cluster: Cluster;
let servers: readonly ClusterAgent[];
/** The server that is never lost, and the others. */
let s1: ClusterAgent;
let rest: readonly ClusterAgent[];
let client: ClusterAgent;

beforeAll(async () => {
  cluster = new Cluster(network(count + 1));
  client = cluster.start({
    name: "client",
    host: count + 1,
    args: [`-retry-join=${cluster.network.address(1)}`, ...fast(cluster)],
  });
  servers = await startServers(cluster, count);
  [s1, ...rest] = servers as [ClusterAgent, ...ClusterAgent[]];
  await write(client, "before", "1");
}, slowMs);
afterAll(() => cluster[Symbol.asyncDispose](), 60_000);

/** Reports whether a server rejects writes because it has no leader. */
async function refuses(server: ClusterAgent): Promise<boolean> {
  const { status, text } = await server.send("/v1/kv/refused", {
    method: "PUT",
    body: "x",
    timeoutMs: 30_000,
  });
  return status === 500 && text.includes("No cluster leader");
}

test.skipIf(!canCut)(
  "two are cut off, the leader among them: others write again within seconds, and nothing acknowledged is lost",
  async () => {
    const index = (await client.send("/v1/kv/before")).headers.get("X-Consul-Index") ?? "";
    const wait = async (): Promise<HttpResult> => {
      const reply = await client.send(`/v1/kv/before?index=${index}&wait=5m`, { timeoutMs: 120_000 });
      // A long election returns an error, and the client retries.
      return reply.status === 500 ? wait() : reply;
    };
    const waiting = wait();
    const leader = await leaderOf(client);
    const old = servers.find((one) => leader.startsWith(`${one.address}:`)) as ClusterAgent;
    const minority = [old, servers.find((one) => one !== old) as ClusterAgent];
    const majority = servers.filter((one) => !minority.includes(one));
    cluster.network.cut(
      minority.map(({ host }) => host),
      [client, ...majority].map(({ host }) => host),
    );
    await until(`the client misses ${old.name}`, async () => (await statusOf(client, old.name)) === "failed");
    const startMs = performance.now();
    // Open connections to the leader are now silent. The first write may fail, possibly after a delay.
    const writesThrough = (one: ClusterAgent): Promise<boolean> =>
      until(`a write through ${one.name}`, () => put(one, "during", one.name), { explain: outputs(servers) });
    await Promise.all([client, ...majority].map(writesThrough));
    // A connection timeout alone would take 30 s.
    expect(performance.now() - startMs).toBeLessThan(25_000);
    await write(client, "before", "2");
    expect(await waiting).toMatchObject({ status: 200, text: expect.stringContaining(btoa("2")) as string });

    for (const one of minority) {
      await until(`${one.name} refuses writes`, () => refuses(one), { explain: outputs(servers) });
      expect((await one.send("/v1/kv/before?consistent", { timeoutMs: 30_000 })).status).toBe(500);
      expect(await get(one, "before", "&stale")).toBe("1");
    }
    cluster.network.heal();
    // They would reconnect within 30 s; an explicit join is faster.
    const [m1] = majority as [ClusterAgent];
    for (const one of minority)
      await until(`${one.name} joins`, async () => (await m1.cli("join", one.address)).code === 0);
    await until("all vote", async () => (await voters(m1)).length === count, { explain: outputs(servers) });
    for (const one of servers) {
      await until(
        `${one.name} has everything`,
        async () => (await get(one, "before")) === "2" && (await get(one, "during")) !== "",
      );
      // On a busy host another election may be in progress.
      let refused = await one.send("/v1/kv/refused");
      while (refused.status === 500) refused = await one.send("/v1/kv/refused");
      expect(refused.status).toBe(404);
    }
  },
  slowMs,
);

test(
  "two die at once, autopilot removes them, one of the three left dies",
  async () => {
    const leader = await leaderOf(s1);
    const [a, b] = rest.filter((one) => !leader.startsWith(`${one.address}:`)) as [
      ClusterAgent,
      ClusterAgent,
    ];
    await Promise.all([a.end("SIGKILL"), b.end("SIGKILL")]);
    await until("a write with two of five gone", () => put(s1, "during", "2"), { explain: outputs(servers) });
    await until("autopilot removed both", async () => (await voters(s1)).length === 3, {
      explain: outputs(servers),
    });
    const peers = await s1.cli("operator", "raft", "list-peers");
    expect(peers.stdout.trim().split("\n")).toHaveLength(4);
    await rest.find((one) => one.isRunning())?.end("SIGKILL");
    await until("a write with one of three gone", () => put(s1, "after", "3"), { explain: outputs(servers) });
    expect(await get(s1, "after", "&consistent")).toBe("3");
  },
  slowMs,
);

test(
  "all but one are dead: no leader, members still shown, two machines recovered by peers.json",
  async () => {
    const last = rest.find((one) => one.isRunning()) as ClusterAgent;
    const { Servers } = await s1.json<{ Servers: { ID: string; Node: string }[] }>(
      "/v1/operator/raft/configuration",
    );
    await last.end("SIGKILL");
    await until("no leader", () => refuses(s1), { explain: outputs([s1]) });
    expect((await members(s1)).size).toBe(count + 1);
    await until("the dead one is seen as failed", async () => (await statusOf(s1, last.name)) === "failed");

    await s1.end("SIGTERM");
    const retained = [s1, last];
    const peers = retained.map((one) => ({
      id: Servers.find(({ Node }) => Node === one.name)?.ID,
      address: `${one.address}:8300`,
      non_voter: false,
    }));
    const files = retained.map(({ dataDir }) => join(dataDir, "raft", "peers.json"));
    for (const file of files) writeFileSync(file, JSON.stringify(peers));
    const args = ["-server", `-retry-join=${s1.address}`, ...fast(cluster)];
    const again = retained.map(({ name, host }) => cluster.start({ name, host, args }));
    const [r1] = again as [ClusterAgent];
    await until("a write again", () => put(r1, "again", "1"), { explain: outputs(again) });
    expect(await get(r1, "after")).toBe("3");
    expect((await voters(r1)).toSorted()).toEqual(retained.map(({ name }) => name).toSorted());
    expect(files.filter((file) => existsSync(file))).toEqual([]);
  },
  slowMs,
);
