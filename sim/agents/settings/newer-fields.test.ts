/** The effects of the fields and switches that the community edition of Consul 1.16 lacks. */
import { expect, test } from "bun:test";
import { SimCluster } from "../cluster.ts";
import { http } from "../http.ts";

const ports = [
  { name: "admin", port: 81 },
  { name: "http", port: 80, default: true },
];
const defaults = { max_tokens: 5, temperature: 0.5 };
const agent = {
  inference: { specialization: ["code"], vendor: "v" },
  mcp: { port: 91, hitl: { port: 92, approval_timeout: "5s" } },
  rate_limits: { tool_calls_per_minute: 2, tool_calls_per_hour: 30 },
  interceptor: { port: 93 },
};
const mcp_server = { transport: "sse", path: "/m", protocol_version: "2025-03-26" };
const proxy = {
  destination_service_name: "s0",
  local_service_ports: ports,
  upstreams: [{ destination_name: "db", destination_port: "admin", local_bind_port: 9 }],
};
const services = [
  { ports },
  { ai: { role: "inference-model", inference_model: { protocol: "openai", path: "/i", defaults } } },
  { ai: { role: "mcp-server", mcp_server } },
  { ai: { role: "ai-agent", agent } },
  { kind: "connect-proxy", port: 1, proxy },
];

/** Gives the keys of configuration files and of the API one spelling. */
const folded = (json: string): object => JSON.parse(json.toLowerCase().replaceAll("_", "")) as object;

test("named ports and AI settings reach the catalog", () => {
  const cluster = new SimCluster({});
  cluster.client.setup = { config: { services: services.map((one, at) => ({ ...one, name: `s${at}` })) } };
  cluster.start().pass(5_000);
  const { text } = cluster.run(() =>
    http(cluster.client, `GET /v1/catalog/node-services/${cluster.client.name}`),
  );
  expect(folded(text)).toMatchObject(folded(JSON.stringify({ services })));
});

test("key validation rejects padded keys and traversal, also encoded and in transactions", () => {
  const cluster = new SimCluster({ config: { disable_kv_key_validation: false } }).start();
  const put = (path: string, body?: object): number =>
    cluster.run(() => http(cluster.client, `PUT /v1/${path}`, { body })).status;
  const statuses = ["a", "a ", "a/../b"].flatMap((Key) => [
    put(`kv/${encodeURIComponent(Key).replaceAll(".", "%2e")}`),
    put("txn", [{ KV: { Verb: "set", Key } }]),
  ]);
  expect(statuses).toEqual([200, 200, 400, 400, 400, 400]);
});

function start(config: object = {}) {
  const cluster = new SimCluster({ config }).start();
  cluster.pass(5_000);
  const send = (line: string, body?: object) => cluster.run(() => http(cluster.client, line, { body }));
  return { cluster, send };
}

test("reuse_threshold ends the hold of a flapping check", () => {
  const damping = { half_life: "10s", max_hold: "2m", suppress_threshold: 2500, reuse_threshold: 2000 };
  const { cluster, send } = start({ check: { name: "c", ttl: "1h", damping } });
  for (const verb of ["pass", "fail", "pass", "fail", "pass"]) send(`PUT /v1/agent/check/${verb}/c`);
  const checks = (): unknown => JSON.parse(send("GET /v1/agent/checks").text);
  expect(checks()).toMatchObject({ c: { Status: "critical" } });
  cluster.pass(12_000);
  expect(checks()).toMatchObject({ c: { Status: "passing" } });
});

test("a check joins the service of its namespace", () => {
  const { cluster, send } = start();
  expect(send("PUT /v1/namespace", { Name: "team" })).toMatchObject({ status: 200 });
  const check = { name: "c", ttl: "1h", service_id: "web", namespace: "team" };
  cluster.client.setup = { config: { service: { name: "web", namespace: "team" }, check } };
  cluster.run(() => cluster.client.reload());
  cluster.pass(5_000);
  expect(JSON.parse(send("GET /v1/health/checks/web?ns=team").text)).toMatchObject([{ CheckID: "c" }]);
});

test("a registration in a namespace changes the node's locality, and nothing else of it", () => {
  const { send } = start();
  send("PUT /v1/namespace", { Name: "team" });
  for (const Zone of ["a", "b"]) {
    const body = { Node: "n", Address: "10.9.0.1", Locality: { Zone }, Service: { Service: Zone } };
    expect(send("PUT /v1/catalog/register?ns=team", body).status).toBe(200);
  }
  expect(JSON.parse(send("GET /v1/health/service/a?ns=team").text)).toMatchObject([
    { Node: { Datacenter: "dc1", Locality: { Zone: "b" } } },
  ]);
});

test("a key with a .. segment is stored only if key validation is disabled", () => {
  const statuses = [{}, { disable_kv_key_validation: true }].map(
    (config) => start(config).send("PUT /v1/kv/a/../b").status,
  );
  expect(statuses).toEqual([400, 200]);
});
