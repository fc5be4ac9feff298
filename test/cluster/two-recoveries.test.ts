/** A recovered survivor with a raised index meets the servers that it has lost. */
import { expect, test } from "bun:test";
import { readFileSync, renameSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { until } from "../../src/runtime/testing/until.ts";
import type { OperatorHealthReply } from "../../src/wire/structs/operator-state.ts";
import type { QuorumDiagnosis } from "../../src/wire/structs/quorum.ts";
import { Cluster, type ClusterAgent } from "../../tools/harness/cluster.ts";
import {
  fast,
  get,
  leaderOf,
  network,
  outputs,
  startServers,
  write,
} from "../../tools/harness/server-cluster.ts";

const settings = ["-hcl=autopilot { cleanup_dead_servers = false }", '-hcl=quorum_wait_time = "0s"'];

const isReady = async (agent: ClusterAgent): Promise<boolean> =>
  (await agent.send("/v1/agent/ready")).status === 200;

const termOf = async (agent: ClusterAgent): Promise<string> =>
  (await agent.json<{ Stats: { raft: { term: string } } }>("/v1/agent/self")).Stats.raft.term;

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

  await write(first, "color", "first");
  for (const one of all) await until("a complete log", () => isReady(one));
  await Promise.all(all.map((one) => one.end("SIGKILL")));

  writePeers([first]);
  const survivor = restart(first);
  await write(survivor, "color", "survivor");
  const file = join(cluster.folder, "recovered.snap");
  expect((await survivor.cli("snapshot", "save", file)).code).toBe(0);
  expect((await survivor.cli("snapshot", "restore", "-raise-index", file)).code).toBe(0);
  return { survivor, lost, restart };
}

/** Returns `undefined` if a split vote has given the two histories different terms. */
async function reunite(cluster: Cluster) {
  const { survivor, lost, restart } = await recoverSurvivor(cluster);
  const term = await termOf(survivor);
  await survivor.end("SIGKILL");

  writePeers([survivor, ...lost]);
  const others = lost.map(restart) as [ClusterAgent, ClusterAgent];
  await write(others[0], "color", "reunited");
  return (await termOf(others[0])) === term ? { odd: restart(survivor), others, term } : undefined;
}

async function checkReunion(cluster: Cluster): Promise<boolean> {
  const scene = await reunite(cluster);
  if (scene === undefined) return false;
  const { odd, others, term } = scene;
  const [other] = others;
  const explain = outputs([odd, ...others]);

  const health = await until("the survivor's statistics", async () => {
    const reply = JSON.parse((await other.send("/v1/operator/autopilot/health")).text) as OperatorHealthReply;
    return reply.Servers?.some(({ LastIndex }) => LastIndex > 100_000_000) === true && reply;
  });
  expect(health).toMatchObject({ Healthy: false, FailureTolerance: 0 });
  expect(health.Servers?.find(({ Name }) => Name === odd.name)).toMatchObject({
    Healthy: false,
    Voter: true,
  });
  await until("an alarm", async () => (await other.cli("operator", "diagnose")).code === 3, { explain });
  expect(await isReady(odd)).toBe(false);

  await write(other, "late", "1");
  const address = await leaderOf(other);
  const follower = others.find((one) => !address.startsWith(`${one.address}:`))!;
  await until("the write at the follower", () => get(follower, "late", "&stale"));
  if ((await termOf(follower)) !== term) return false;

  await others.find((one) => one !== follower)!.end("SIGKILL");
  const file = await until(
    "the saved writes",
    async () => {
      const { Findings } = await follower.json<QuorumDiagnosis>("/v1/agent/diagnose");
      return Findings?.find(({ Kind }) => Kind === "lost-writes")?.Fact.match(/\S+\.snap/u)?.[0];
    },
    { explain },
  );
  await until(
    "a restore",
    async () => (await odd.cli("snapshot", "restore", "-kind=kv", "-yes", file)).code === 0,
  );
  expect([await get(odd, "color"), await get(odd, "late")]).toEqual(["reunited", "1"]);
  return true;
}

test("a survivor in the others' term is unhealthy, and the writes that its election replaces are saved", async () => {
  for (let isChecked = false; !isChecked;) {
    await using cluster = new Cluster(network(3));
    isChecked = await checkReunion(cluster);
  }
}, 240_000);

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
