import { expect, test } from "bun:test";
import { SimCluster } from "./cluster.ts";
import { dig } from "./dns.ts";
import { http } from "./http.ts";

test("a configured service enters DNS when its check passes", () => {
  const cluster = new SimCluster({ config: { domain: "example" } });
  const { client } = cluster;
  const check = { http: "http://localhost:8080/health", interval: "1s" };
  client.setup = { config: { ...client.setup.config, service: { name: "web", check } } };
  cluster.start().pass(2_000);
  const resolve = (): unknown => cluster.run(() => dig(cluster, client, "A web.service.example"));
  expect(resolve()).toMatchObject({ code: "NXDOMAIN", answers: [] });
  client.healthyPorts.add(8080);
  cluster.pass(2_000);
  expect(resolve()).toMatchObject({ answers: [{ data: client.address }] });
});

test("a client agent enforces the configured ACLs and limits", () => {
  const acl = { enabled: true, default_policy: "deny", tokens: { initial_management: "root" } };
  const cluster = new SimCluster({ config: { acl, limits: { kv_max_value_size: 4 } } }).start();
  const put = (token: string, body: string): number =>
    cluster.run(() => http(cluster.client, "PUT /v1/kv/a", { body, headers: { "x-consul-token": token } }))
      .status;
  expect([put("", "1"), put("root", "1"), put("root", "12345")]).toEqual([403, 200, 413]);
});

test("a registration survives a crash, and a reload applies a new file", () => {
  const cluster = new SimCluster().start();
  const { client } = cluster;
  cluster.run(() => http(client, "PUT /v1/agent/service/register", { body: { Name: "web" } }));
  client.crash(true);
  expect(cluster.run(() => http(client, "GET /v1/agent/services")).status).toBe(0);
  cluster.start();
  client.setup = { config: { service: { name: "db" } } };
  cluster.run(() => http(client, "PUT /v1/agent/reload"));
  const { text } = cluster.run(() => http(client, "GET /v1/agent/services"));
  expect(Object.keys(JSON.parse(text) as object)).toEqual(["db", "web"]);
});

test("a write outlasts a stall in which the only server is declared dead, and a read fails early", () => {
  const cluster = new SimCluster().start();
  const { client, leader } = cluster;
  cluster.run(() => http(client, "PUT /v1/kv/a"));
  leader.stall(9_000);
  const replies = cluster.run(() =>
    Promise.all([http(client, "PUT /v1/kv/a"), http(client, "GET /v1/kv/a")]),
  );
  expect(replies.map(({ text }) => text)).toEqual(["true", "No known Consul servers"]);
});

test.each([
  { stallMs: 500, text: "true" },
  { stallMs: 3_000, text: "No known Consul servers" },
])(
  "a starting client agent holds a request briefly, while its join takes $stallMs ms",
  ({ stallMs, text }) => {
    const cluster = new SimCluster().start();
    const { client, leader } = cluster;
    client.crash(false);
    cluster.pass(10);
    leader.stall(stallMs);
    client.start();
    cluster.until(() => (client.agent === undefined ? "the agent starts" : undefined));
    expect(cluster.run(() => http(client, "PUT /v1/kv/a")).text).toBe(text);
  },
);
