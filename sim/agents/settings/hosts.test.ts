import { expect, test } from "bun:test";
import { SimCluster } from "../cluster.ts";
import { http } from "../http.ts";

function get(cluster: SimCluster, path: string): unknown {
  return JSON.parse(cluster.run(() => http(cluster.hosts[0] ?? cluster.leader, `GET /v1/${path}`)).text);
}

test("advertised addresses reach the catalog", () => {
  const config = {
    advertise_addr: "10.9.0.1",
    advertise_addr_ipv4: "10.9.0.2",
    advertise_addr_ipv6: "fd00::2",
    advertise_addr_wan: "10.9.0.3",
    advertise_addr_wan_ipv4: "10.9.0.4",
    advertise_addr_wan_ipv6: "fd00::4",
  };
  const cluster = new SimCluster({ plan: { agentCount: 0 }, config });
  for (const host of cluster.hosts) host.start();
  cluster.pass(15_000);
  const TaggedAddresses = {
    lan_ipv4: "10.9.0.2",
    lan_ipv6: "fd00::2",
    wan: "10.9.0.3",
    wan_ipv4: "10.9.0.4",
    wan_ipv6: "fd00::4",
  };
  expect(get(cluster, "catalog/nodes")).toMatchObject([{ Address: "10.9.0.1", TaggedAddresses }]);
});

test.each([
  ["5s", 1],
  ["0s", 2],
])("a failed client that advertises a reconnect timeout of %s leaves %d members", (timeout, count) => {
  const cluster = new SimCluster();
  cluster.client.setup = { config: { advertise_reconnect_timeout: timeout } };
  cluster.start().client.crash(true);
  cluster.pass(60_000);
  expect(get(cluster, "agent/members")).toHaveLength(count);
});

test.each([
  ["lan", 30, 2],
  ["lan", 31, 1],
  ["wan", 30, 2],
  ["wan", 31, 1],
])("a pool admits only its allowed networks: %s, /%d", (pool, bits, count) => {
  const plan = pool === "wan" ? { serverCount: 2, agentCount: 0, datacenters: ["dc1", "dc2"] } : {};
  const cluster = new SimCluster({ plan, config: { retry_join_wan: ["10.0.0.1"] } });
  for (const host of cluster.hosts) {
    if (host.index === 0) host.setup = { config: { [`serf_${pool}_allowed_cidrs`]: [`10.0.0.0/${bits}`] } };
    host.start();
  }
  cluster.pass(5_000);
  expect(get(cluster, pool === "wan" ? "agent/members?wan=1" : "agent/members")).toHaveLength(count);
});

test.each([
  { retry_max: 2, retry_interval: "40s" },
  { retry_max_wan: 2, retry_interval_wan: "40s", retry_join_wan: ["10.0.0.2"] },
  { retry_max_wan: 2, retry_interval_wan: "40s", start_join_wan: ["10.0.0.2"] },
])("an agent exits after its last join attempt: %j", (config) => {
  const cluster = new SimCluster({
    plan: { serverCount: 2, agentCount: 0, datacenters: ["dc1", "dc1"] },
    config,
  });
  cluster.hosts[0]?.start();
  cluster.pass(75_000);
  expect(() => cluster.pass(15_000)).toThrow("max join retry exhausted");
});
