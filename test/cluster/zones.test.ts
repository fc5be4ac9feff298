/** Two servers of different versions, a read replica and a client agent. Each test continues from the previous one. */
import { afterAll, beforeAll, expect, test } from "bun:test";
import { until } from "../../src/runtime/testing/until.ts";
import type { AutopilotState } from "../../src/wire/structs/operator-state.ts";
import { Cluster, type ClusterAgent } from "../../tools/harness/cluster.ts";
import { fast, get, outputs, voters, write } from "../../tools/harness/server-cluster.ts";
import { loopbackNetwork } from "../../tools/harness/test-network.ts";

const slowMs = 300_000;
const tags = '-hcl=autopilot { redundancy_zone_tag = "zone" upgrade_version_tag = "build" }';

let cluster: Cluster;
let old: ClusterAgent;
let replica: ClusterAgent;
let client: ClusterAgent;
const agents: ClusterAgent[] = [];

function start(name: string, ...args: readonly string[]): ClusterAgent {
  const join = `-retry-join=${cluster.network.address(1)}`;
  const agent = cluster.start({ name, host: agents.length + 1, args: [...fast(cluster), join, ...args] });
  agents.push(agent);
  return agent;
}

function stateWhen(what: string, holds: (state: AutopilotState) => boolean): Promise<AutopilotState> {
  const read = async (): Promise<AutopilotState | false> => {
    const state = await client.json<AutopilotState>("/v1/operator/autopilot/state");
    return holds(state) && state;
  };
  return until(what, read, { explain: outputs(agents) });
}

beforeAll(() => {
  cluster = new Cluster(loopbackNetwork(4));
  old = start("old", "-server", "-bootstrap-expect=1", "-node-meta=zone:a", "-node-meta=build:1", tags);
  replica = start("replica", "-server", "-read-replica", "-node-meta=build:1");
  client = start("client");
});
afterAll(() => cluster[Symbol.asyncDispose]());

test(
  "a new version takes over its zone, and the replica never votes",
  async () => {
    await stateWhen(
      "the replica is healthy",
      ({ Healthy, ReadReplicas }) => Healthy && ReadReplicas?.length === 1,
    );
    start("new", "-server", "-node-meta=zone:a", "-node-meta=build:2");
    const state = await stateWhen(
      "the migration has ended",
      ({ Healthy, Upgrade }) =>
        Healthy && Upgrade?.Status === "await-server-removal" && Upgrade.TargetVersion === "2",
    );
    expect(await voters(client)).toEqual(["new"]);
    expect(state).toMatchObject({
      OptimisticFailureTolerance: 1,
      RedundancyZones: { a: { FailureTolerance: 1 } },
    });
    expect(Object.values(state.Servers ?? {}).toSorted((a, b) => a.Name.localeCompare(b.Name))).toMatchObject(
      [
        { Name: "new", Status: "leader", NodeType: "zone-voter", RedundancyZone: "a", UpgradeVersion: "2" },
        { Name: "old", Status: "non-voter", NodeType: "zone-standby" },
        { Name: "replica", Status: "non-voter", NodeType: "read-replica", ReadReplica: true },
      ],
    );
    expect(old.output()).toContain("Transferring leadership to new server");
    const { stdout } = await client.cli("operator", "autopilot", "state");
    for (const title of ["Read Replicas:", "Redundancy Zones:", "Upgrade:"])
      expect(stdout).toContain(`\n${title}\n`);
  },
  slowMs,
);

test(
  "stale reads outlive the replica, which autopilot removes",
  async () => {
    await write(client, "k", "v");
    await until("the client uses the replica", () =>
      client.output().includes("client.replicas: using read replica"),
    );
    await until("the replica has the key", async () => (await get(replica, "k", "&stale")) === "v");
    await replica.end("SIGKILL");
    const { status, headers } = await client.send("/v1/catalog/nodes?stale");
    expect([status, headers.get("X-Consul-Effective-Consistency")]).toEqual([200, "stale"]);
    await stateWhen("the replica is removed", ({ ReadReplicas }) => ReadReplicas === undefined);
  },
  slowMs,
);
