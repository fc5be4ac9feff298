/** A client agent and followers that repeat responses: every change reaches them before it is acknowledged. */
import { afterAll, beforeAll, expect, test } from "bun:test";
import { Resolver } from "node:dns/promises";
import { until } from "../../src/runtime/testing/until.ts";
import { Cluster, type ClusterAgent } from "../../tools/harness/cluster.ts";
import { fast, leaderOf, outputs, startServers } from "../../tools/harness/server-cluster.ts";
import { loopbackNetwork } from "../../tools/harness/test-network.ts";

const root = "5f0f6e1c-0000-4000-8000-000000000002";
const settings = `-hcl=acl { enabled = true, default_policy = "deny", tokens { initial_management = "${root}", default = "${root}" } }
dns_config { allow_stale = false }
telemetry { prometheus_retention_time = "1h", disable_hostname = true }`;
const slowMs = 120_000;

let cluster: Cluster;
let client: ClusterAgent;
let agents: readonly ClusterAgent[];

beforeAll(async () => {
  cluster = new Cluster(loopbackNetwork(4));
  const args = [...fast(cluster), `-retry-join=${cluster.network.address(1)}`, settings];
  client = cluster.start({ name: "client", host: 4, args });
  agents = [...(await startServers(cluster, 3, [settings])), client];
  await until("a write through the client", () => put("kv/ready", "yes"), { explain: outputs(agents) });
}, slowMs);
afterAll(() => cluster[Symbol.asyncDispose]());

async function put(path: string, body: string | object, method = "PUT"): Promise<string> {
  const sent = typeof body === "string" || body instanceof Blob ? body : JSON.stringify(body);
  const { status, text } = await client.send(`/v1/${path}`, { method, body: sent });
  if (status !== 200) throw new Error(`${path}: ${text}`);
  return text;
}

/** Reads on every running agent, often enough to retain the response. Returns the distinct results. */
async function seen(
  read: (agent: ClusterAgent) => Promise<string | number>,
): Promise<readonly (string | number)[]> {
  const found = new Set<string | number>();
  for (let round = 0; round < 5; round += 1)
    for (const one of await Promise.all(agents.filter((agent) => agent.isRunning()).map(read)))
      found.add(one);
  return [...found];
}

function value(key: string, token = root): Promise<readonly (string | number)[]> {
  return seen(async (agent) => {
    const { status, text } = await agent.send(`/v1/kv/${key}?raw`, { headers: { "X-Consul-Token": token } });
    return status === 200 ? text : status;
  });
}

function addresses(): Promise<readonly (string | number)[]> {
  return seen(async ({ address }) => {
    const resolver = new Resolver();
    resolver.setServers([`${address}:8600`]);
    return (await resolver.resolve4("web.service.consul").catch(() => ["none"])).join();
  });
}

// An RPC wrapper that hid `retain` would fail this.
test.each([
  ["HTTP read", () => value("ready")],
  ["DNS question", addresses],
])("a recurring %s is confirmed instead of sent again", async (_, read) => {
  const sentCount = async (): Promise<number> => {
    const { text } = await client.send("/v1/agent/metrics?format=prometheus");
    return Number(/^consul_client_rpc (\d+)/mu.exec(text)?.[1]);
  };
  await read();
  await until("reads without RPCs of their own", async () => {
    const before = await sentCount();
    await read();
    return (await sentCount()) - before < 5;
  });
});

test(
  "writes reach responses and DNS answers",
  async () => {
    for (const host of [1, 2, 3]) {
      await put("kv/a", `v${host}`);
      expect(await value("a")).toEqual([`v${host}`]);
      await put("catalog/register", { Node: "n", Address: `192.0.2.${host}`, Service: { Service: "web" } });
      expect(await addresses()).toEqual([`192.0.2.${host}`]);
    }
    await put("catalog/register", {
      Node: "n",
      SkipNodeUpdate: true,
      Check: { Name: "c", Status: "critical" },
    });
    expect(await addresses()).toEqual(["none"]);
  },
  slowMs,
);

test(
  "a change of permissions does too, and tokens share nothing",
  async () => {
    const policy = { Name: "reader", Rules: 'key_prefix "" { policy = "read" }' };
    const { ID } = JSON.parse(await put("acl/policy", policy));
    const { SecretID, AccessorID } = JSON.parse(await put("acl/token", { Policies: [{ ID }] }));
    expect(await value("ready", SecretID)).toEqual(["yes"]);
    await put(`acl/policy/${ID}`, { ...policy, Rules: "" });
    expect([await value("ready", SecretID), await value("ready")]).toEqual([[403], ["yes"]]);
    await put(`acl/policy/${ID}`, policy);
    expect(await value("ready", SecretID)).toEqual(["yes"]);
    await put(`acl/token/${AccessorID}`, "", "DELETE");
    expect(await value("ready", SecretID)).toEqual([403]);
  },
  slowMs,
);

test(
  "a repeated `?cached` response follows the agent cache, and ends with its token",
  async () => {
    const register = (Port: number) =>
      put("catalog/register", { Node: "c", Address: "192.0.2.9", Service: { Service: "cached", Port } });
    const identities = { ServiceIdentities: [{ ServiceName: "cached" }] };
    const { SecretID, AccessorID } = JSON.parse(await put("acl/token", identities));
    const read = async (agent: ClusterAgent): Promise<string | number> => {
      const reply = await fetch(`${agent.url}/v1/health/service/cached?cached`, {
        headers: { "X-Consul-Token": SecretID },
      });
      const text = await reply.text();
      return reply.ok
        ? `${reply.headers.get("x-cache")} ${reply.headers.get("age")} ${JSON.parse(text)[0]?.Service.Port}`
        : reply.status;
    };
    for (const port of [1, 2]) {
      await register(port);
      await until(`hits with port ${port}`, async () => (await seen(read)).join() === `HIT 0 ${port}`);
    }
    await put(`acl/token/${AccessorID}`, "", "DELETE");
    await until("refusals", async () => (await seen(read)).join() === "403");
  },
  slowMs,
);

test(
  "a restore and a write under a new leader reach responses",
  async () => {
    await put("kv/b", "saved");
    const archive = await (await fetch(`${client.url}/v1/snapshot`)).blob();
    await put("kv/b", "later");
    expect(await value("b")).toEqual(["later"]);
    await put("snapshot", archive);
    expect(await value("b")).toEqual(["saved"]);
    const leader = await leaderOf(client);
    await agents.find(({ address }) => leader.startsWith(`${address}:`))?.end("SIGKILL");
    await until("a new leader", () => put("kv/b", "new"), { explain: outputs(agents) });
    expect(await value("b")).toEqual(["new"]);
  },
  slowMs,
);
