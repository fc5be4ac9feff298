/** A recovery by `peers.json` raises the index, and its survivor meets the servers that it has lost. */
import { expect, test } from "bun:test";
import { cpSync, existsSync, globSync, readFileSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { until } from "../../src/runtime/testing/until.ts";
import type { QuorumDiagnosis } from "../../src/wire/structs/quorum.ts";
import { Cluster, type ClusterAgent } from "../../tools/harness/cluster.ts";
import { fast, get, network, outputs, startServers, write } from "../../tools/harness/server-cluster.ts";

const settings = ["-hcl=autopilot { cleanup_dead_servers = false }", '-hcl=quorum_wait_time = "0s"'];

const isReady = async (agent: ClusterAgent): Promise<boolean> =>
  (await agent.send("/v1/agent/ready")).status === 200;

function writePeers(servers: readonly ClusterAgent[]): void {
  const peers = servers.map(({ dataDir, address }) => ({
    id: readFileSync(join(dataDir, "node-id"), "utf8").trim(),
    address: `${address}:8300`,
  }));
  for (const { dataDir } of servers) writeFileSync(join(dataDir, "raft/peers.json"), JSON.stringify(peers));
}

/** Leaves the survivor running alone. */
async function recoverSurvivor(cluster: Cluster) {
  const [first, ...lost] = (await startServers(cluster, 3, settings)) as [ClusterAgent, ...ClusterAgent[]];
  const all = [first, ...lost];
  const joins = all.map(({ address }) => `-retry-join=${address}`);
  const restart = ({ name, host }: ClusterAgent): ClusterAgent =>
    cluster.start({ name, host, args: ["-server", ...joins, ...fast(cluster), ...settings] });

  await until("the CA", async () => (await first.send("/v1/connect/ca/roots")).text.includes("CERTIFICATE"));
  await write(first, "color", "first");
  for (const one of all) {
    await until(
      "a complete log",
      async () => (await get(one, "color", "&stale")) === "first" && isReady(one),
    );
  }
  await Promise.all(all.map((one) => one.end("SIGKILL")));

  writePeers([first]);
  const survivor = restart(first);
  await write(survivor, "color", "survivor");
  return { survivor, lost, restart };
}

test("a survivor in a later term replaces the others' history, whose writes are saved", async () => {
  await using cluster = new Cluster(network(3));
  const { survivor, lost, restart } = await recoverSurvivor(cluster);
  // Takes the survivor's log past the index to which the others raise theirs.
  const backup = join(cluster.folder, "recovered.snap");
  expect((await survivor.cli("snapshot", "save", backup)).code).toBe(0);
  expect((await survivor.cli("snapshot", "restore", "-raise-index", backup)).code).toBe(0);
  await survivor.end("SIGKILL");

  writePeers([survivor, ...lost]);
  const [first, second] = lost.map(restart) as [ClusterAgent, ClusterAgent];
  await write(first, "color", "reunited");
  for (const one of [first, second]) {
    await until("the write", async () => (await get(one, "color", "&stale")) === "reunited");
  }

  // The survivor is then needed for a quorum, and has the newest log.
  await second.end("SIGKILL");
  const odd = restart(survivor);
  const file = await until(
    "the saved writes",
    async () => {
      const { Findings } = await first.json<QuorumDiagnosis>("/v1/agent/diagnose");
      return Findings?.find(({ Kind }) => Kind === "lost-writes")?.Fact.match(/\S+\.snap/u)?.[0];
    },
    { explain: outputs([odd, first]) },
  );
  await until(
    "a restore",
    async () => (await odd.cli("snapshot", "restore", "-kind=kv", "-yes", file)).code === 0,
  );
  expect(await get(odd, "color")).toBe("reunited");
}, 240_000);

test.each([
  { orders: 5, code: 2 },
  { orders: 0, code: 0 },
])(
  "the lost servers take $orders writes before they meet the survivor, and the diagnosis exits with $code",
  async ({ orders, code }) => {
    await using cluster = new Cluster(network(3));
    const { survivor, lost, restart } = await recoverSurvivor(cluster);
    await survivor.end("SIGKILL");

    const pair = lost.map(restart) as [ClusterAgent, ClusterAgent];
    for (const one of pair) await until("a leader", () => isReady(one), { explain: outputs(pair) });
    for (let at = 0; at < orders; at += 1) await write(pair[0], `orders/${at}`, "paid");

    const all = [restart(survivor), ...pair];
    for (const one of pair) {
      const hasJoined = async (): Promise<boolean> => (await get(one, "color", "&stale")) === "survivor";
      await until("the survivor's history", hasJoined, { explain: outputs(all) });
    }
    await until("the diagnosis", async () => (await pair[0].cli("operator", "diagnose")).code === code);

    const saved = pair.flatMap(({ dataDir }) => globSync(join(dataDir, "raft/lost-writes/*.snap")));
    expect(saved).toHaveLength(orders > 0 ? 2 : 0);
    for (const file of saved)
      expect((await pair[0].cli("snapshot", "diff", file)).stdout).toContain("orders/4");
  },
  120_000,
);

test.each([1, 2])(
  "fencing tokens keep rising after a recovery of %d lagging servers",
  async (count) => {
    await using cluster = new Cluster(network(3));
    const all = await startServers(cluster, 3, settings);
    const joins = all.map(({ address }) => `-retry-join=${address}`);
    const restart = ({ name, host }: ClusterAgent): ClusterAgent =>
      cluster.start({ name, host, args: ["-server", ...joins, ...fast(cluster), ...settings] });
    const tokenAt = async (agent: ClusterAgent): Promise<number> =>
      Number((await agent.cli("lock", "jobs/report", "echo $PROCONSUL_LOCK_TOKEN")).stdout);

    // The survivors return with copies of their logs from before the last writes.
    const survivors = all.slice(0, count);
    for (const one of all) await until("a complete log", () => isReady(one));
    await Promise.all(all.map((one) => one.end("SIGKILL")));
    for (const { dataDir } of survivors)
      cpSync(join(dataDir, "raft"), join(dataDir, "old"), { recursive: true });

    const running = all.map(restart);
    for (let at = 0; at < 50; at += 1) await write(running[0]!, "busy", String(at));
    const before = await tokenAt(running[0]!);
    await Promise.all(running.map((one) => one.end("SIGKILL")));
    for (const { dataDir } of survivors) {
      rmSync(join(dataDir, "raft"), { recursive: true });
      renameSync(join(dataDir, "old"), join(dataDir, "raft"));
    }

    writePeers(survivors);
    // The floor outlasts a restart before the election.
    const early = restart(survivors[0]!);
    await until("the recovery", () => !existsSync(join(early.dataDir, "raft/peers.json")));
    await early.end("SIGKILL");
    const recovered = survivors.map(restart);
    await write(recovered[0]!, "again", "1");

    expect(before).toBeGreaterThan(50);
    expect(await tokenAt(recovered[0]!)).toBeGreaterThan(10_000_000);
    // A client that holds a lost index gets the present state, instead of waiting.
    expect((await recovered[0]!.send(`/v1/kv/busy?index=${before}&wait=10m`)).status).toBe(404);
    await until("equal data", async () => (await recovered[0]!.cli("operator", "verify")).code === 0);
  },
  120_000,
);

test("the lost servers join a recovered survivor without their logs", async () => {
  await using cluster = new Cluster(network(3));
  const { survivor, lost, restart } = await recoverSurvivor(cluster);

  for (const server of lost) {
    renameSync(join(server.dataDir, "raft"), join(server.dataDir, "raft.aside"));
    const returned = restart(server);
    await until("a vote", () => isReady(returned), { explain: outputs([survivor, returned]) });
    expect(await get(returned, "color", "&stale")).toBe("survivor");
  }
  await until("equal data", async () => (await survivor.cli("operator", "verify")).code === 0);
  await until("no finding", async () => (await survivor.cli("operator", "diagnose")).code === 0);
}, 120_000);
