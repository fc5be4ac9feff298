/** The effects of the settings for ACLs, HTTP and limits. */
import { expect, test } from "bun:test";
import type { SimHost } from "../../cluster/host.ts";
import { SimCluster, type ClusterOptions } from "../cluster.ts";
import { dig } from "../dns.ts";
import { http, type Reply, type Sending } from "../http.ts";

function start(config: object, options: ClusterOptions = {}) {
  const cluster = new SimCluster({ ...options, config }).start();
  const send = (line: string, { at = cluster.client, ...sending }: Sending & { at?: SimHost } = {}): Reply =>
    cluster.run(() => http(at, line, sending), line, 900_000);
  const secondsOf = (...args: Parameters<typeof send>): number => {
    const startMs = cluster.scheduler.nowMs;
    send(...args);
    return Math.round((cluster.scheduler.nowMs - startMs) / 1_000);
  };
  const countServed = (...args: Parameters<typeof send>): number =>
    Array.from({ length: 30 }, () => send(...args)).filter(({ status }) => status === 200).length;
  const reload = (host: SimHost, changes: object): void => {
    host.setup = { config: { ...config, ...changes } };
    cluster.run(() => host.reload());
  };
  return { cluster, send, secondsOf, countServed, reload };
}

const bearing = (token: string) => ({ headers: { "x-consul-token": token } });
const root = bearing("root");
const acls = (tokens: object = {}, others: object = {}) => ({
  acl: {
    enabled: true,
    default_policy: "deny",
    tokens: { initial_management: "root", ...tokens },
    ...others,
  },
});

test("HTTP guards apply to sources, paths and sizes", () => {
  const { send } = start({
    http_config: {
      allow_write_http_from: ["10.9.0.0/16"],
      max_body_bytes: 50,
      reject_kv_path_traversal: true,
    },
    limits: { txn_max_ops: 1, txn_max_req_len: 100, kv_max_value_size: 4 },
    disable_http_unprintable_char_filter: true,
    session_ttl_min: "2s",
  });
  const put = (path: string, body?: object): number =>
    send(`PUT /v1/${path}`, { from: "10.9.0.1", body }).status;
  expect(send("PUT /v1/kv/a", { from: "10.8.0.1" }).status).toBe(403);
  expect([put("kv/a%01"), put("kv/a/../b")]).toEqual([200, 400]);
  const sessions = [{ TTL: "2s" }, { Name: "x".repeat(50) }];
  expect(sessions.map((body) => put("session/create", body))).toEqual([200, 413]);
  const txn = (...keys: string[]): number =>
    put(
      "txn",
      keys.map((Key) => ({ KV: { Verb: "set", Key } })),
    );
  expect([txn("a"), txn("a", "b"), txn("a".repeat(100))]).toEqual([200, 413, 413]);
});

test("query times bound the waits at servers and in the cache", () => {
  const { send, secondsOf } = start({ default_query_time: "2s", max_query_time: "4s" });
  for (const path of ["kv/a?", "health/service/web?", "health/service/web?cached&"]) {
    const line = `GET /v1/${path}index=${send(`GET /v1/${path}`).index}`;
    expect([secondsOf(line), secondsOf(`${line}&wait=1m`)]).toEqual([2, 4]);
  }
});

test("rpc_client_timeout ends a call to a stalled server", () => {
  const { cluster, secondsOf, reload } = start({});
  reload(cluster.client, { limits: { rpc_client_timeout: "1s" } });
  cluster.leader.stall(4_000);
  expect(secondsOf("PUT /v1/kv/a")).toBe(1);
});

test("rpc_hold_timeout ends the retries of a call", () => {
  const { cluster, secondsOf } = start({ performance: { rpc_hold_timeout: "100ms" } });
  cluster.leader.crash(false);
  expect(secondsOf("GET /v1/kv/a")).toBe(0);
});

test("RPC timeouts apply to calls to another datacenter", () => {
  const { cluster, send, secondsOf } = start(
    { default_query_time: "7m", limits: { rpc_client_timeout: "1s" } },
    { plan: { serverCount: 2, agentCount: 0, datacenters: ["dc1", "dc2"] } },
  );
  const [at, remote] = cluster.servers as [SimHost, SimHost];
  send(`PUT /v1/agent/join/${remote.address}:8302?wan=1`, { at });
  const { index } = send("GET /v1/kv/a?dc=dc2", { at });
  expect(send(`GET /v1/kv/a?dc=dc2&index=${index}`, { at }).status).toBe(404);
  remote.stall(4_000);
  expect(secondsOf("PUT /v1/kv/a?dc=dc2", { at })).toBe(1);
});

test.each([
  { rpc_rate: 0, rpc_max_burst: 1 },
  { rpc_rate: 1, rpc_max_burst: 0 },
  { rpc_client_timeout: "0s", rpc_handshake_timeout: "0s" },
])("limits of zero refuse no RPC: %j", (limits) =>
  expect(start({ limits }).countServed("PUT /v1/kv/a")).toBe(30),
);

test("a reload applies a client's rate limits", () => {
  const { cluster, countServed, reload } = start({});
  reload(cluster.client, { limits: { http_max_rate_per_token: 1 } });
  expect(countServed("GET /v1/agent/services", root)).toBeWithin(1, 12);
  reload(cluster.client, { limits: { dns_max_rate_per_client: 1 } });
  const lookUp = () => cluster.run(() => dig(cluster, cluster.client, "A consul.service.consul"));
  expect(Array.from({ length: 30 }, lookUp).at(-1)).toMatchObject({ answers: [] });
  reload(cluster.client, { limits: { rpc_rate: 0.1, rpc_max_burst: 5 } });
  expect(countServed("PUT /v1/kv/a")).toBeWithin(3, 6);
});

test("reloaded request_limits start with a burst, and count usage", () => {
  const { cluster, countServed, reload } = start({});
  const at = cluster.leader;
  reload(at, { limits: { request_limits: { mode: "enforcing", read_rate: 1, write_rate: 2 } } });
  expect(countServed("GET /v1/operator/usage", { at })).toBeWithin(7, 11);
  expect(countServed("PUT /v1/kv/a", { at })).toBeWithin(17, 21);
  expect(countServed("GET /v1/operator/raft/configuration", { at })).toBe(30);
});

test("a cache entry is refreshed within its burst and rate", () => {
  const { cluster, send } = start({ cache: { entry_fetch_rate: 0.01, entry_fetch_max_burst: 5 } });
  const read = (): unknown => JSON.parse(send("GET /v1/catalog/service/web?cached").text);
  read();
  for (let at = 0; at < 8; at += 1) {
    send("PUT /v1/catalog/register", {
      body: { Node: `n${at}`, Address: "10.1.0.1", Service: { Service: "web" } },
    });
    cluster.pass(500);
  }
  expect(read()).toHaveLength(4);
});

test("each agent token serves its consumer after a reload", () => {
  const { cluster, send, reload } = start(acls());
  const { client } = cluster;
  const effects = (tokens: object): string[] => {
    reload(client, { ...acls(tokens), service: { name: "web" }, node_meta: { rack: "r1" } });
    cluster.pass(20_000);
    const { text } = send(`GET /v1/catalog/node/${client.name}`, root);
    const seen = {
      node: text.includes("rack"),
      service: text.includes("web"),
      dns: cluster.run(() => dig(cluster, client, "A consul.service.consul"))?.answers.length === 1,
      http: send("PUT /v1/kv/a").status === 200,
    };
    return Object.entries(seen).flatMap(([name, isSeen]) => (isSeen ? [name] : []));
  };
  expect(effects({ dns: "root" })).toEqual(["dns"]);
  expect(effects({ agent: "root" })).toEqual(["node"]);
  expect(effects({ config_file_service_registration: "root" })).toEqual(["node", "service"]);
  expect(effects({ default: "root" })).toEqual(["node", "service", "dns", "http"]);
});

test("a server's recovery token reads nodes until it is replaced", () => {
  const { cluster, send, reload } = start(acls());
  const at = cluster.leader;
  const rescue = { at, ...bearing("rescue") };
  reload(at, acls({ agent_recovery: "rescue" }));
  expect(send("GET /v1/agent/metrics", rescue).status).toBe(200);
  // Repeated reads are retained.
  for (let count = 0; count < 5; count += 1)
    expect(send("GET /v1/catalog/nodes", rescue).text).toContain(at.name);
  expect(send("PUT /v1/kv/a", rescue).status).toBe(403);
  expect(send("GET /v1/agent/members", bearing("rescue")).status).toBe(403);
  reload(at, acls({ agent_recovery: "root" }));
  expect(send("GET /v1/catalog/nodes", rescue).status).toBe(403);
  expect(send("PUT /v1/kv/a", { at, ...root }).status).toBe(200);
});

test("tokens work under their deprecated names", () => {
  const { send } = start(acls({}, { tokens: { master: "root", agent_master: "rescue" } }));
  for (const token of ["root", "rescue"])
    expect(send("GET /v1/agent/metrics", bearing(token)).status).toBe(200);
});

test.each(["token_ttl", "policy_ttl", "role_ttl"])("down_policy applies once %s has expired", (key) => {
  const ttls = { token_ttl: "1h", policy_ttl: "1h", role_ttl: "1h", [key]: "5s" };
  const { cluster, send } = start(acls({}, { ...ttls, down_policy: "deny" }));
  const SecretID = "11111111-2222-3333-4444-555555555555";
  send("PUT /v1/acl/role", { ...root, body: { Name: "ops", Policies: [{ Name: "global-management" }] } });
  send("PUT /v1/acl/token", { ...root, body: { SecretID, Roles: [{ Name: "ops" }] } });
  const read = (): number => send("GET /v1/agent/metrics", bearing(SecretID)).status;
  read();
  cluster.leader.crash(false);
  expect(read()).toBe(200);
  cluster.pass(6_000);
  expect(read()).toBe(403);
});
