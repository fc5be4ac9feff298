import { expect, test } from "bun:test";
import { SimCluster, type ClusterOptions } from "../cluster.ts";
import { dig } from "../dns.ts";
import { http } from "../http.ts";

const box = { Node: "box", Address: "10.9.0.1" };
const existing = [
  ...["api.service", "v1.api.service", "box.node", "api.query", "api.connect", "api.virtual"].map(
    (name) => `A ${name}.consul`,
  ),
  "SRV api.service.consul",
  "A 0a090002.addr.dc1.consul",
  "PTR 1.0.9.10.in-addr.arpa",
  "PTR 2.0.9.10.in-addr.arpa",
  "SOA consul",
  "NS consul",
];

function start(config: object = {}, plan: ClusterOptions["plan"] = {}) {
  const cluster = new SimCluster({
    config: { dns_config: { use_cache: true, max_stale: "2s" }, ...config },
    plan,
  }).start();
  const send = (line: string, body: object): void =>
    cluster.until(
      () => {
        const { status, text } = cluster.run(() => http(cluster.client, line, { body }));
        return status === 200 ? undefined : text;
      },
      { stepMs: 1_000, timeoutMs: 60_000 },
    );
  const register = (Datacenter = "dc1"): void => {
    const proxy = {
      Kind: "connect-proxy",
      Service: "proxy",
      Port: 1,
      Proxy: { DestinationServiceName: "api" },
    };
    for (const Service of [{ Service: "api", Tags: ["v1"], Address: "10.9.0.2" }, proxy])
      send("PUT /v1/catalog/register", { ...box, Datacenter, Service });
    send(`POST /v1/query?dc=${Datacenter}`, { Name: "api", Service: { Service: "api" } });
  };
  const ask = (questions: readonly string[]) =>
    cluster.run(() => Promise.all(questions.map((question) => dig(cluster, cluster.client, question))));
  const unresolved = (questions: readonly string[]): readonly string[] => {
    const results = ask(questions);
    return questions.filter((_, at) => (results[at]?.answers.length ?? 0) === 0);
  };
  return { cluster, send, register, ask, unresolved };
}

test.each(["extend-cache", "async-cache", "deny", "allow"])(
  "names outlast the servers with down_policy %s",
  (down_policy) => {
    const tokens = { initial_management: "root", default: "root" };
    const { cluster, register, unresolved } = start({
      acl: { enabled: true, default_policy: "deny", down_policy, tokens },
    });
    register();
    expect(unresolved(existing)).toEqual([]);
    cluster.leader.crash(true);
    for (const ms of [2_000, 30_000, 60_000, 660_000]) {
      cluster.pass(ms);
      const startMs = cluster.scheduler.nowMs;
      expect(unresolved(existing)).toEqual([]);
      expect(cluster.scheduler.nowMs - startMs).toBeLessThan(1_200);
    }
  },
);

test("names outlast servers whose last responses exceeded max_stale", () => {
  const { cluster, register, unresolved } = start({}, { serverCount: 2 });
  register();
  cluster.pass(1_000);
  cluster.leader.crash(true);
  cluster.pass(30_000);
  expect(unresolved(existing)).toEqual([]);
  for (const host of cluster.servers) if (host.isUp) host.crash(true);
  cluster.pass(600_000);
  expect(unresolved(existing)).toEqual([]);
});

test("names of another datacenter, their ancestors and missing names outlast the servers", () => {
  const { cluster, register, ask } = start({}, { serverCount: 2, datacenters: ["dc1", "dc2"] });
  cluster.run(() => http(cluster.servers[0]!, "PUT /v1/agent/join/10.0.0.2:8302?wan=1"));
  register("dc2");
  const names = ["api.service.", "box.node.", "api.query.", "service.", "", "no.service.", "no.node."];
  const outcomes = () =>
    ask(names.map((name) => `A ${name}dc2.consul`)).map((one) =>
      one?.code === "NOERROR" ? one.answers.length : one?.code,
    );
  const expected: ReturnType<typeof outcomes> = [1, 1, 1, 0, 0, "NXDOMAIN", "NXDOMAIN"];
  expect(outcomes()).toEqual(expected);
  for (const host of cluster.servers.toReversed()) {
    host.crash(true);
    cluster.pass(300_000);
    expect(outcomes()).toEqual(expected);
  }
});

test("a missing name holds no watch, and is found a second after its registration", () => {
  const { cluster, send, register, unresolved } = start();
  const watchCount = (): number => {
    cluster.pass(25_000);
    const { text } = cluster.run(() => http(cluster.leader, "GET /v1/agent/metrics"));
    const { Gauges } = JSON.parse(text) as { Gauges: { Name: string; Value: number }[] };
    return Gauges.find(({ Name }) => Name.endsWith("rpc.queries_blocking"))?.Value ?? 0;
  };
  const names = existing.slice(0, 5);
  const missing = [...names, "A api.service.dc9.consul", "A api.service.none.ns.consul"];
  const before = watchCount();
  expect(unresolved(missing)).toEqual(missing);
  expect(watchCount()).toBe(before);
  // Repeated questions get retained answers.
  for (let count = 0; count < 3; count += 1) unresolved(names);
  register();
  cluster.pass(1_001);
  expect(unresolved(names)).toEqual([]);
  expect(watchCount()).toBe(before + 4);
  send("PUT /v1/catalog/deregister", { Node: "box" });
  expect(watchCount()).toBe(before);
  expect(unresolved(names)).toEqual(names);
});

test("names in use are current soon after an outage", () => {
  const { cluster, send, register, unresolved } = start();
  const removed = ["A api.service.consul", "A v1.api.service.consul"];
  const names = [...removed, "A api.connect.consul", "A consul.service.consul"];
  register();
  expect(unresolved(names)).toEqual([]);
  const { leader } = cluster;
  leader.crash(true);
  cluster.pass(600_000);
  for (let count = 0; count < 3; count += 1) unresolved(names);
  leader.start();
  send("PUT /v1/catalog/deregister", { Node: "box", ServiceID: "api" });
  unresolved(names);
  cluster.pass(2_000);
  expect(unresolved(names)).toEqual(removed);
});
