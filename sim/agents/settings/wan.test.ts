import { expect, test } from "bun:test";
import { must } from "../../../src/lib/assert.ts";
import type { NetAddress } from "../../../src/lib/net.ts";
import type { SimHost } from "../../cluster/host.ts";
import { SimCluster } from "../cluster.ts";
import { dig } from "../dns.ts";
import { http, textOf } from "../http.ts";
import { patched } from "../scenario.ts";
import { SimNetwork } from "../../cluster/network.ts";

/** Starts one server in each of dc1 and dc2, and joins them. Requests go to dc1 by default. */
function federate(first: object, second: object = {}) {
  const cluster = new SimCluster({ plan: { serverCount: 2, agentCount: 0, datacenters: ["dc1", "dc2"] } });
  const [here, there] = cluster.servers as [SimHost, SimHost];
  here.setup = { config: first };
  there.setup = { config: second };
  cluster.start();
  const send = (line: string, body?: object, host = here) => cluster.run(() => http(host, line, { body }));
  const get = (path: string, host = here): unknown =>
    JSON.parse(send(`GET /v1/${path}`, undefined, host).text);
  expect(send(`PUT /v1/agent/join/${there.address}?wan=true`).status).toBe(200);
  cluster.pass(2_000);
  const resolve = (question: string) =>
    must(
      cluster.run(() => dig(cluster, here, question)),
      "DNS responds",
    );
  return { cluster, here, there, send, get, resolve };
}

const Node = { Address: "198.51.100.1" };
const Service = { Address: "198.51.100.2", Port: 443 };
const registration = {
  Datacenter: "dc2",
  Node: "box",
  Address: "10.9.0.1",
  TaggedAddresses: { wan: Node.Address },
  Service: {
    Service: "api",
    Address: "10.9.0.2",
    Port: 80,
    TaggedAddresses: { wan: Service },
    Connect: { Native: true },
  },
};

test("HTTP returns the WAN addresses of another datacenter", () => {
  const { cluster, here, there, send, get } = federate({ translate_wan_addrs: true });
  for (const Datacenter of ["dc1", "dc2"]) send("PUT /v1/catalog/register", { ...registration, Datacenter });
  const stored = [{ Node: { Address: "10.9.0.1" }, Service: { Address: "10.9.0.2", Port: 80 } }];
  expect(get("health/service/api")).toMatchObject(stored);
  expect(get("health/service/api?dc=dc1", there)).toMatchObject(stored);
  const flat = [{ ...Node, ServiceAddress: Service.Address, ServicePort: Service.Port }];
  const shown = {
    "catalog/service/api": flat,
    "catalog/connect/api": flat,
    "catalog/node/box": { Node, Services: { api: Service } },
    "catalog/node-services/box": { Node, Services: [Service] },
    "health/service/api": [{ Node, Service }],
    "health/connect/api": [{ Node, Service }],
  };
  for (const [path, body] of Object.entries(shown))
    for (const mode of ["", "", "&cached", "&cached", "&index=1", "&limit=1"])
      expect(get(`${path}?dc=dc2${mode}`), path + mode).toMatchObject(body);
  expect(get("catalog/nodes?dc=dc2&limit=1")).toMatchObject([Node]);

  send("POST /v1/query", { Name: "q", Service: { Service: "api", Failover: { Datacenters: ["dc2"] } } });
  expect(get("query/q/execute")).toMatchObject({ Nodes: stored });
  send("PUT /v1/catalog/deregister", { Node: "box" });
  for (const mode of ["", "?cached"])
    expect(get(`query/q/execute${mode}`)).toMatchObject({ Nodes: [{ Node, Service }] });

  let text = "";
  const reading = {
    signal: cluster.timeout(500),
    read: (part: Uint8Array | string) => void (text += textOf(part)),
  };
  cluster.run(() => http(here, "GET /v1/stream?dc=dc2&topic=catalog&topic=health:api", reading));
  const events = (text.match(/\{"op".*"node":"box".*/gu) ?? []).map((line): unknown => JSON.parse(line));
  expect(events).toMatchObject([{ row: Node }, { row: Service }, { row: { Node, Service } }]);
});

test("DNS returns the WAN addresses of another datacenter", () => {
  const services = ["198.51.100.2", "198.51.100.3"].map((address) => ({
    id: address,
    name: "web",
    address: "10.9.0.2",
    tagged_addresses: { wan: { address, port: 443 } },
  }));
  const { here, send, resolve } = federate({ translate_wan_addrs: true }, { services });
  const { answers, additionals } = resolve("SRV web.service.dc2.consul");
  expect(answers).toMatchObject([{ data: { port: 443 } }, { data: { port: 443 } }]);
  expect(additionals.flatMap((one) => (one.type === "A" ? [one.data] : [])).toSorted()).toEqual(
    services.map(({ id }) => id),
  );
  send("PUT /v1/catalog/register", { ...registration, TaggedAddresses: { wan: "box.example" } });
  // The setting needs a restart, for DNS as for HTTP.
  here.setup = { config: {} };
  send("PUT /v1/agent/reload");
  expect(resolve("A box.node.dc2.consul").answers).toMatchObject([{ type: "CNAME", data: "box.example" }]);
});

test("a secondary writes config entries to the primary, and publishes its tagged addresses", () => {
  const { there, send, get } = federate(
    {},
    { primary_datacenter: "dc1", tagged_addresses: { vpn: "10.8.0.1" } },
  );
  send("PUT /v1/config", { Kind: "service-defaults", Name: "api" }, there);
  expect(get("config/service-defaults")).toMatchObject([{ Name: "api" }]);
  expect(get("catalog/nodes?dc=dc2")).toMatchObject([
    { Datacenter: "dc2", TaggedAddresses: { vpn: "10.8.0.1" } },
  ]);
});

test("disable_coordinates publishes none, but still measures the WAN", () => {
  const { cluster, here, there, send, get } = federate({ disable_coordinates: true });
  cluster.pass(40_000);
  expect(send("GET /v1/coordinate/nodes").status).toBe(401);
  expect(get("agent/self")).toMatchObject({ Coord: null });
  expect(get("coordinate/nodes?dc=dc1", there)).toEqual([]);
  expect(here.core?.pools.wan?.coordinate()?.Vec?.some((part) => part !== 0)).toBe(true);
  expect(send("PUT /v1/coordinate/update?dc=dc1", { Node: here.name }, there).status).toBe(400);
});

test("reconnect_timeout_wan reaps a failed server", () => {
  const { cluster, here, there } = federate({ reconnect_timeout_wan: "1s" });
  there.crash(true);
  cluster.until(() => (here.core?.pools.wan?.members().length === 1 ? undefined : "it is still a member"));
});

test.each([
  ["reconnect_timeout", 0],
  ["advertise_reconnect_timeout", 1],
])("%s reaps a failed client", (key, index) => {
  const cluster = new SimCluster();
  must(cluster.hosts[index], "the host exists").setup = { config: { [key]: "1s" } };
  cluster.start().client.crash(true);
  cluster.until(() =>
    cluster.leader.core?.pools.lan.members().length === 1 ? undefined : "it is still a member",
  );
});

test.each(["retry_interval_wan", "primary_gateways_interval"])("%s paces a join through gateways", (key) => {
  const lines: string[] = [];
  const connect = { enabled: true, enable_mesh_gateway_wan_federation: true };
  const config = { connect, primary_datacenter: "dc1", primary_gateways: ["10.0.0.9:443"], [key]: "1s" };
  const plan = { agentCount: 0, datacenters: ["dc2"] };
  const cluster = new SimCluster({ plan, config, log: (line) => void lines.push(line) });
  cluster.hosts[0]?.start();
  cluster.pass(5_000);
  expect(lines.filter((line) => line.includes("(WAN) joining")).length).toBeGreaterThan(2);
});

test("a datacenter stays reachable while only its gossip port is blocked", () => {
  let isBlocked = false;
  const filter = (to: NetAddress): NetAddress => (isBlocked && to.port === 8302 ? { ...to, port: 1 } : to);
  using _ = patched(
    SimNetwork.prototype,
    "netOf",
    (original) =>
      function filtered(this: SimNetwork, endpoint) {
        const net = original.call(this, endpoint);
        return {
          ...net,
          connect: (to, options) => net.connect(filter(to), options),
          bindUdp: async (at, receive) => {
            const socket = await net.bindUdp(at, receive);
            return { ...socket, send: (to, bytes) => socket.send(filter(to), bytes) };
          },
        };
      },
  );
  const { cluster, there, send, get } = federate({});

  isBlocked = true;
  cluster.pass(300_000);
  expect(get("agent/members?wan=1")).toContainEqual(expect.objectContaining({ Status: 4 }));
  expect(send("PUT /v1/kv/a?dc=dc2").text).toBe("true");

  there.crash(false);
  cluster.pass(5_000);
  expect(send("GET /v1/kv/a?dc=dc2").text).toBe("Remote DC has no server currently reachable");
});
