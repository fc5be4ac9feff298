/** Disaster recovery: new nodes with the names of the lost ones restore the cluster's snapshot. */
import { expect, test } from "bun:test";
import { join } from "node:path";
import { until } from "../../src/runtime/testing/until.ts";
import { Cluster, type ClusterAgent } from "../../tools/harness/cluster.ts";
import { loopbackNetwork } from "../../tools/harness/test-network.ts";

interface Instance {
  readonly Node: { readonly Node: string; readonly Address: string };
  readonly Service: { readonly Port: number };
}

test("new nodes take over the names in a snapshot, with their own addresses and services", async () => {
  await using cluster = new Cluster(loopbackNetwork(4));
  const start = async (
    hosts: readonly [number, number],
    port: number,
  ): Promise<[ClusterAgent, ClusterAgent]> => {
    const [at, clientAt] = hosts;
    // Agents with the same name would otherwise share a data directory.
    const fresh = (host: number): string => `-data-dir=${join(cluster.folder, `machine-${host}`)}`;
    const server = cluster.start({
      name: "root",
      host: at,
      args: ["-server", "-bootstrap-expect=1", fresh(at)],
    });
    const client = cluster.start({
      name: "web",
      host: clientAt,
      args: [`-retry-join=${cluster.network.address(at)}`, fresh(clientAt)],
    });
    const registration = JSON.stringify({ Name: "shop", Port: port });
    await until("the service is registered", async () => {
      const response = await client.send("/v1/agent/service/register", { method: "PUT", body: registration });
      return response.status === 200 && (await shops(server)).length === 1;
    });
    return [server, client];
  };
  const shops = (server: ClusterAgent): Promise<readonly Instance[]> =>
    server.json<readonly Instance[]>("/v1/health/service/shop?passing");

  const idOf = async (agent: ClusterAgent): Promise<string> =>
    (await agent.json<{ Config: { NodeID: string } }>("/v1/agent/self")).Config.NodeID;

  const [lost, lostClient] = await start([1, 2], 80);
  const lostId = await idOf(lostClient);
  const file = join(cluster.folder, "backup.snap");
  expect((await lost.cli("snapshot", "save", file)).code).toBe(0);
  const write = async (agent: ClusterAgent): Promise<number> => {
    await agent.send("/v1/kv/job", { method: "PUT" });
    return (await agent.json<[{ ModifyIndex: number }]>("/v1/kv/job"))[0].ModifyIndex;
  };
  let lostIndex = await write(lost);
  // The cluster's own snapshot raises its index only on request.
  for (const [flags, amount] of [
    [[], 0],
    [["-raise-index-by=5000"], 5000],
  ] as const) {
    const { stdout } = await lostClient.cli("snapshot", "restore", ...flags, file);
    expect(stdout).toContain("Restored snapshot");
    expect(Number(/Raised the index by (\d+)/u.exec(stdout)?.[1] ?? 0)).toBe(amount);
    const index = await write(lost);
    expect(index - lostIndex).toBeWithin(amount + 1, amount + 1000);
    lostIndex = index;
  }
  await Promise.all([lost.end("SIGKILL"), lostClient.end("SIGKILL")]);

  const [server, client] = await start([3, 4], 81);
  expect(await idOf(client)).not.toBe(lostId);
  expect((await server.cli("snapshot", "restore", file)).stdout).toContain("Raised the index by 100000000,");
  // Fencing tokens are indexes.
  expect(await write(server)).toBeWithin(100_000_000, 100_001_000);
  // The leader notifies the agents, which re-register their services without waiting for periodic anti-entropy.
  await until(
    "the new machine has the name",
    async () =>
      (await server.json<{ Node: string; Address: string }[]>("/v1/catalog/nodes")).every(
        ({ Node, Address }) => Address === (Node === "web" ? client.address : server.address),
      ),
    { timeoutMs: 30_000 },
  );
  await until(
    "its service is there",
    async () => {
      const [shop, ...more] = await shops(server);
      return more.length === 0 && shop?.Service.Port === 81 && shop.Node.Address === client.address;
    },
    { timeoutMs: 50_000 },
  );
}, 180_000);
