/** TCP delivers a write after a network cut, unless its connection was reset. `PROCONSUL_TEST_CONSUL` replaces Consul 1.7. */
import { expect, test } from "bun:test";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { until } from "../../src/runtime/testing/until.ts";
import { testAuthority } from "../../src/runtime/tls/testing/authority.ts";
import { Cluster, type ClusterAgent } from "../../tools/harness/cluster.ts";
import { have, haveProgram } from "../../tools/harness/needs.ts";
import * as servers from "../../tools/harness/server-cluster.ts";
import { toolCache } from "../../tools/harness/tool-cache.ts";

const consul = process.env["PROCONSUL_TEST_CONSUL"] ?? join(toolCache, "consul-1.7", "bin", "consul");
const canRun =
  have("links that can be cut", servers.partitionsUnavailable) && haveProgram(consul, ["version"]);

/** Exceeds the 5 s for which an agent waits for a leader that has a successor. */
const cutMs = 8_000;
/** With its backoff, TCP sends the lost segment again about 13 s after the start of the cut. */
const retransmissionMs = 9_000;

async function startAgents(cluster: Cluster, hasTls: boolean): Promise<ClusterAgent[]> {
  const authority = await testAuthority(cluster.folder);
  const { certFile, keyFile } = await authority.issue(["server.dc1.consul"]);
  const files = { ca_file: authority.caFile, cert_file: certFile, key_file: keyFile };
  const tls = { ...files, verify_incoming_rpc: true, verify_outgoing: true, verify_server_hostname: true };
  const file = join(cluster.folder, "common.json");
  const common = {
    retry_interval: "1s",
    retry_join: [cluster.network.address(1)],
    disable_update_check: true,
  };
  writeFileSync(file, JSON.stringify({ ...common, ...(hasTls && tls) }));

  return [1, 2, 3, 4, 5].map((host) => {
    const role = host <= 3 ? ["-server", "-bootstrap-expect=3"] : [];
    const args = [...role, `-config-file=${file}`];
    return cluster.start({ name: `n${host}`, host, args, ...(host === 5 && { program: consul }) });
  });
}

/** Repeats a write until it succeeds, and never gives an attempt up. Returns the attempts' statuses. */
async function insist(agent: ClusterAgent, body: string): Promise<number[]> {
  const statuses: number[] = [];
  await until(`${agent.name} writes`, async () => {
    const { status } = await agent.send(`/v1/kv/${agent.name}`, { method: "PUT", body, timeoutMs: 90_000 });
    statuses.push(status);
    return status === 200;
  });
  return statuses;
}

test.if(canRun).each([false, true])(
  "a write that an agent has given up never replaces a later one, with TLS: %p",
  async (hasTls) => {
    await using cluster = new Cluster(servers.network(5));
    const agents = await startAgents(cluster, hasTls);
    const explain = servers.outputs(agents);
    await until("three voters", async () => (await servers.voters(agents[0]!)).length === 3, { explain });
    await Promise.all(agents.map((agent) => insist(agent, "first")));
    const address = await servers.leaderOf(agents[0]!);
    const leader = agents.find((agent) => address.startsWith(`${agent.address}:`))!;
    const others = agents.filter((agent) => agent !== leader);

    cluster.network.cut(
      [leader.host],
      others.map(({ host }) => host),
    );
    const delivered = Bun.sleep(cutMs)
      .then(() => cluster.network.heal())
      .then(() => Bun.sleep(retransmissionMs));
    const attempts = await Promise.all(
      others.map(async (agent) => [...(await insist(agent, "old")), ...(await insist(agent, "new"))]),
    );
    await delivered;

    expect(attempts.flat()).toContain(500);
    const read = (agent: ClusterAgent) =>
      until("a read", () => servers.get(agent, agent.name, "&consistent"));
    expect(await Promise.all(others.map(read))).toEqual(others.map(() => "new"));
  },
  600_000,
);
