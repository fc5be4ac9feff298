/** Migrates from Consul 1.7.3, the oldest supported version: by snapshot, and by replacing its agents. */
import { expect, test } from "bun:test";
import { mkdtempSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { until } from "../../src/runtime/testing/until.ts";
import { freePortRun } from "../../tools/harness/free-ports.ts";
import { startAgent } from "../../tools/harness/agent-process.ts";
import { ApiCaller } from "../support/api-caller.ts";
import { startConsulClient } from "../support/consul-client.ts";
import { LaunchedAgent } from "../../tools/harness/launch.ts";
import { haveProgram } from "../../tools/harness/needs.ts";
import { program } from "../../tools/harness/program.ts";
import { toolCache } from "../../tools/harness/tool-cache.ts";

const consul = join(toolCache, "consul-1.7", "bin", "consul");
const hasConsul = haveProgram(consul, ["version"]);
const root = "5b1d0a52-7c3e-4f6a-9d18-2e4c6a8b0f13";
const [servers, client] = [[0, 1, 2], 3];
const portsPerAgent = 3;

/** Three servers and a client agent, whose configuration is the same for both programs. */
function openCluster(firstPort: number) {
  const folder = mkdtempSync(join(tmpdir(), "consul-1.7-"));
  const agents = new Map<number, LaunchedAgent>();
  const port = (node: number, offset = 0): number => firstPort + node * portsPerAgent + offset;
  const url = (node: number): string => `http://127.0.0.1:${port(node)}`;
  const start = (executable: string, node: number): LaunchedAgent => {
    const config = {
      node_name: `n${node}`,
      data_dir: join(folder, `${node}`),
      bind_addr: "127.0.0.1",
      ports: { http: port(node), serf_lan: port(node, 1), server: port(node, 2), serf_wan: -1, dns: -1 },
      retry_join: servers.map((one) => `127.0.0.1:${port(one, 1)}`),
      retry_interval: "200ms",
      disable_update_check: true,
      performance: { raft_multiplier: 2 },
      connect: { enabled: true },
      primary_datacenter: "dc1",
      acl: { enabled: true, default_policy: "deny", tokens: { master: root, agent: root } },
      ...(node !== client && {
        server: true,
        bootstrap_expect: 3,
        autopilot: { server_stabilization_time: "1s" },
      }),
    };
    const file = join(folder, `${node}.json`);
    writeFileSync(file, JSON.stringify(config));
    const agent = new LaunchedAgent([executable, "agent", `-config-file=${file}`, ...noGrpcTls(executable)]);
    agents.set(node, agent);
    return agent;
  };
  const stop = async (node: number): Promise<unknown> => agents.get(node)?.end("SIGKILL");
  return {
    url,
    start,
    stop,
    nodeOf: (address: string): number => servers.findIndex((node) => address.endsWith(`:${port(node, 2)}`)),
    replace: async (node: number): Promise<void> => {
      await stop(node);
      if (node !== client) renameSync(join(folder, `${node}`, "raft"), join(folder, `${node}`, "raft.old"));
      start(program, node);
    },
    [Symbol.asyncDispose]: async () => {
      await Promise.all([...agents.keys()].map(stop));
      rmSync(folder, { recursive: true, force: true });
    },
  };
}

/** The port has a fixed default, and Consul 1.7 does not know it. */
function noGrpcTls(executable: string): readonly string[] {
  return executable === consul ? [] : ["-grpc-tls-port=-1"];
}

/** Repeats a request until its reply matches, also while the agent is not listening. */
async function expectReply(
  httpUrl: string,
  [line, body]: readonly [string, unknown?],
  wanted: RegExp,
): Promise<void> {
  const api = new ApiCaller({ httpUrl }, root);
  let reply = "";
  await until(
    `${line} at ${httpUrl} matches ${wanted}`,
    async () => wanted.test((reply = await api.send(line, body).catch(String))),
    { explain: () => reply },
  );
}

async function expectData(httpUrl: string): Promise<void> {
  await expectReply(httpUrl, ["GET kv/app?stale&raw"], /^200 "kept"$/);
  await expectReply(httpUrl, ["GET acl/policies?stale"], /"Name":\s*"reader"/);
  await expectReply(httpUrl, ["GET connect/intentions?stale"], /"SourceName":\s*"web"/);
  await expectReply(httpUrl, ["GET connect/intentions/check?source=web&destination=db"], /true/);
}

test.skipIf(!hasConsul)(
  "a cluster of Consul 1.7 migrates by snapshot and agent by agent",
  async () => {
    await using cluster = openCluster(await freePortRun(4 * portsPerAgent));
    for (const node of servers) cluster.start(consul, node);
    await startConsulClient(() => cluster.start(consul, client));
    const [first, atClient] = [cluster.url(0), cluster.url(client)];
    const intention = { SourceName: "web", DestinationName: "db", Action: "allow" };
    await expectReply(first, ["PUT acl/policy", { Name: "reader" }], /^200|already exists/);
    await expectReply(first, ["PUT kv/app", "kept"], /^200/);
    await expectReply(first, ["POST connect/intentions", intention], /^200|duplicate/);
    await expectReply(
      atClient,
      ["PUT agent/service/register", { Name: "web", Port: 80, Connect: { SidecarService: {} } }],
      /^200/,
    );

    const headers = { "X-Consul-Token": root };
    const body = await (await fetch(`${first}/v1/snapshot`, { headers })).arrayBuffer();
    await using restored = await startAgent();
    expect((await fetch(`${restored.httpUrl}/v1/snapshot`, { method: "PUT", body })).status).toBe(200);
    await expectReply(restored.httpUrl, ["GET kv/app?raw"], /^200 "kept"$/);
    await expectReply(restored.httpUrl, ["GET config/service-intentions/db"], /"Name":\s*"web"/);

    const leader = cluster.nodeOf(await new ApiCaller({ httpUrl: first }).json<string>("GET status/leader"));
    for (const node of servers.filter((one) => one !== leader)) {
      await cluster.replace(node);
      await expectData(cluster.url(node));
    }
    // The last old server follows a new leader, whose commands it must survive.
    await cluster.stop(leader);
    const upgraded = cluster.url((leader + 1) % servers.length);
    await expectReply(upgraded, ["PUT kv/later", 1], /^200/);
    await expectReply(upgraded, ["PUT config", { Kind: "mesh" }], /Consul 1.10 or newer/);
    cluster.start(consul, leader);
    await expectReply(cluster.url(leader), ["GET kv/later?stale&raw"], /^200 1$/);
    await expectData(cluster.url(leader));

    await Promise.all([cluster.replace(leader), cluster.replace(client)]);
    await expectData(atClient);
    await expectReply(atClient, ["GET config/service-intentions/db"], /"Name":\s*"web"/);
    await expectReply(atClient, ["GET agent/services"], /"web-sidecar-proxy"/);
  },
  180_000,
);
