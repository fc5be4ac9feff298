/** HTTP request limits of a running agent, and their metrics. */
import { afterAll, beforeAll, expect, test } from "bun:test";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { connect } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { gzipSync } from "node:zlib";
import { startAgent, type AgentProcess } from "../../tools/harness/agent-process.ts";
import { GrpcClient } from "../support/grpc-client.ts";

const folder = mkdtempSync(join(tmpdir(), "limits-"));
let agent: AgentProcess;

beforeAll(async () => {
  const config = join(folder, "limits.hcl");
  writeFileSync(
    config,
    `disable_kv_key_validation = false
    limits { rpc_handshake_timeout = "200ms", grpc_max_conns_per_client = 1 }
    http_config {
      reject_kv_path_traversal = true
      block_endpoints      = ["/v1/catalog/nodes"]
      response_headers     = { x-own = "yes" }
      use_cache            = false
      max_header_bytes     = 4096
    }`,
  );
  agent = await startAgent(undefined, { extra: [`-config-file=${config}`] });
}, 120_000);
afterAll(async () => {
  await agent[Symbol.asyncDispose]();
  rmSync(folder, { recursive: true });
});

const put = (path: string, body: string | Uint8Array<ArrayBuffer>, headers = {}): Promise<Response> =>
  fetch(agent.httpUrl + path, { method: "PUT", body, headers });

test.each([
  "/v1/agent/service/register",
  "/v1/catalog/register",
  "/v1/session/create",
  "/v1/query",
  "/v1/txn",
  "/v1/kv/large",
  "/v1/event/fire/large",
])("a body of more than 512 KiB: %s", async (path) => {
  const body = JSON.stringify({ Name: "x".repeat(512 * 1024) });
  const response = await fetch(agent.httpUrl + path, { method: path === "/v1/query" ? "POST" : "PUT", body });
  expect(response.status).toBe(413);
  expect(await response.text()).toContain("too large, max size: 524288 bytes");
});

test("http_config takes effect", async () => {
  const get = (path: string, headers = {}): Promise<Response> => fetch(agent.httpUrl + path, { headers });
  const blocked = await get("/v1/catalog/nodes");
  expect([blocked.status, await blocked.text()]).toEqual([403, "Endpoint is blocked by agent configuration"]);
  const cached = await get("/v1/health/service/consul?cached");
  expect([cached.status, cached.headers.get("x-own"), cached.headers.get("x-cache")]).toEqual([
    200,
    "yes",
    null,
  ]);
  expect((await get("/v1/status/leader", { "X-Long": "a".repeat(5_000) })).status).toBe(431);
});

test("refusals are counted by reason", async () => {
  await put("/v1/kv/large", "x".repeat(524_289));
  for (;;) {
    const text = await (await fetch(`${agent.httpUrl}/v1/agent/metrics`)).text();
    const { Counters: counters } = JSON.parse(text) as {
      readonly Counters: readonly { readonly Name: string; readonly Labels: unknown }[];
    };
    const found = counters.filter(({ Name: name }) => name === "consul.http.refused");
    if (found.some(({ Labels: labels }) => Bun.deepEquals(labels, { reason: "body" }))) return;
  }
});

test("request bodies are never decompressed: a value is stored as sent, and gzipped JSON is invalid", async () => {
  const packed = new Uint8Array(gzipSync("0".repeat(100_000)));
  const headers = { "Content-Encoding": "gzip" };
  expect((await put("/v1/kv/packed", packed, headers)).status).toBe(200);
  const retained = await (await fetch(`${agent.httpUrl}/v1/kv/packed?raw`)).arrayBuffer();
  expect(new Uint8Array(retained)).toEqual(packed);
  expect((await put("/v1/agent/service/register", packed, headers)).status).toBe(400);
});

test("keys with dot segments cannot be written, but can be read and deleted", async () => {
  const kv = (Verb: string, Key: string): string => JSON.stringify([{ KV: { Verb, Key, Value: "eA==" } }]);
  // The slashes are escaped because `fetch` normalizes dot segments.
  for (const key of ["..%2fa", "a%2f..%2fb", "a%2f."]) {
    const response = await put(`/v1/kv/${key}`, "x");
    expect([response.status, await response.text()]).toEqual([
      400,
      'Keys with a segment "." or ".." are refused by agent configuration: ' +
        `to create "${decodeURIComponent(key)}", set http_config.reject_kv_path_traversal = false`,
    ]);
    expect((await fetch(`${agent.httpUrl}/v1/kv/${key}`)).status).toBe(404);
    expect((await fetch(`${agent.httpUrl}/v1/kv/${key}`, { method: "DELETE" })).status).toBe(200);
  }
  expect((await put("/v1/txn", kv("set", "a/../b"))).status).toBe(400);
  expect((await put("/v1/txn", kv("set", "a/..b"))).status).toBe(200);
});

test.each([
  { key: " a", status: 400 },
  { key: "a/b\t", status: 400 },
  { key: "a b/à", status: 200 },
])("key validation answers $status for $key, also in a transaction", async ({ key, status }) => {
  expect((await put(`/v1/kv/${encodeURIComponent(key)}`, "1")).status).toBe(status);
  expect((await put("/v1/txn", JSON.stringify([{ KV: { Verb: "set", Key: key } }]))).status).toBe(status);
});

test("overlapping trees in a transaction are limited", async () => {
  await put("/v1/kv/tree/large", "x".repeat(500_000));
  const read = async (count: number): Promise<number> => {
    const ops = Array.from({ length: count }, () => ({ KV: { Verb: "get-tree", Key: "tree/" } }));
    return (await put("/v1/txn", JSON.stringify(ops))).status;
  };
  expect([await read(3), await read(40)]).toEqual([200, 409]);
});

test("request_limits apply to a server's own HTTP and gRPC ports", async () => {
  const limits = 'limits { request_limits { mode = "enforcing", read_rate = 1, write_rate = 1 } }';
  await using limited = await startAgent(undefined, { extra: [`-hcl=${limits}`] });
  for (const [method, refusal] of [
    ["GET", 429],
    ["PUT", 503],
  ] as const) {
    const statuses = new Set<number>();
    for (let at = 0; at < 200 && !statuses.has(refusal); at += 1)
      statuses.add((await fetch(`${limited.httpUrl}/v1/kv/a`, { method })).status);
    expect(statuses).toContain(refusal);
  }
  using grpc = new GrpcClient(limited.grpcPort);
  for (const [method, refusal] of [
    ["dataplane.DataplaneService/GetSupportedDataplaneFeatures", "status 8: rate limit"],
    ["serverdiscovery.ServerDiscoveryService/WatchServers", "status 8: rate limit"],
    ["acl.ACLService/Login", "status 14: rate limit"],
  ] as const) {
    const calls = Array.from({ length: 20 }, () =>
      grpc.call(`/hashicorp.consul.${method}`).then(() => "", String),
    );
    expect((await Promise.all(calls)).join()).toContain(refusal);
  }
  await grpc.call("/grpc.health.v1.Health/Check");
}, 120_000);

/** Opens silent connections, and resolves with the milliseconds until the agent closes one. */
async function msUntilClose(port: number, count: number): Promise<number> {
  const startMs = performance.now();
  const sockets = Array.from({ length: count }, () => connect(port, "127.0.0.1").resume());
  await new Promise((resolve) => {
    for (const socket of sockets) socket.on("error", resolve).on("close", resolve);
  });
  for (const socket of sockets) socket.destroy();
  return performance.now() - startMs;
}

test("the server port closes a silent connection in time", async () => {
  const leader = (await (await fetch(`${agent.httpUrl}/v1/status/leader`)).json()) as string;
  expect(await msUntilClose(Number(leader.split(":")[1]), 1)).toBeLessThan(4_900);
});

test("the gRPC port closes a client's excess connection", async () => {
  expect(await msUntilClose(agent.grpcPort, 2)).toBeLessThan(4_900);
});
