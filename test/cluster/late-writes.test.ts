/** TCP delivers a write after a cut, unless its connection was reset. `PROCONSUL_TEST_CONSUL` replaces Consul 1.7. */
import { expect, test } from "bun:test";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { until } from "../../src/runtime/testing/until.ts";
import { testAuthority } from "../../src/runtime/tls/testing/authority.ts";
import { Cluster, type ClusterAgent } from "../../tools/harness/cluster.ts";
import { have, haveProgram } from "../../tools/harness/needs.ts";
import { run } from "../../tools/harness/programs.ts";
import * as servers from "../../tools/harness/server-cluster.ts";
import { toolCache } from "../../tools/harness/tool-cache.ts";

const consul = process.env["PROCONSUL_TEST_CONSUL"] ?? join(toolCache, "consul-1.7", "bin", "consul");
const canRun =
  have("links that can be cut", servers.partitionsUnavailable) &&
  haveProgram("nft", ["--version"]) &&
  haveProgram(consul, ["version"]);

/** Exceeds the 5 s for which an agent waits for a leader that has a successor. */
const cutMs = 8_000;
/** With its backoff, TCP sends the lost segment again about 13 s after the start of the cut. */
const retransmissionMs = 9_000;
const dropAll = `table ip cut {
  chain input { type filter hook input priority 0; policy drop; }
  chain output { type filter hook output priority 0; policy drop; }
}`;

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

    const nft = (rules: string): Promise<string> => {
      const [program, ...argv] = cluster.network.on(leader.host, ["nft", "-f", "-"]);
      return run(program, argv, rules);
    };

    // Each agent writes without a pause, so that the cut catches a write on its way.
    const cut = { hasEnded: false };
    const writers = others.map(async (agent) => {
      let statuses = [200];
      while (statuses.length === 1 && !cut.hasEnded) statuses = await insist(agent, "old");
      await insist(agent, "new");
      return statuses;
    });
    await nft(dropAll);
    await Bun.sleep(cutMs);
    await nft("flush ruleset");
    cut.hasEnded = true;
    const [attempts] = await Promise.all([Promise.all(writers), Bun.sleep(retransmissionMs)]);

    expect(attempts.flat()).toContain(500);
    const read = (agent: ClusterAgent) =>
      until("a read", () => servers.get(agent, agent.name, "&consistent"));
    expect(await Promise.all(others.map(read))).toEqual(others.map(() => "new"));
  },
  600_000,
);
