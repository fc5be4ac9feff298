/** The effects of the service fields and switches that Consul added after 1.16. */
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
