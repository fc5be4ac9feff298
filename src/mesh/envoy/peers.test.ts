import { expect, test } from "bun:test";
import { resourcesOf } from "./testing/resources.ts";
import { goldenTest } from "./testing/golden.ts";
import {
  entry,
  instance,
  peerBundle,
  peerInstance,
  protocol,
  serviceUpstream,
  sidecarProxy,
  sidecarState,
} from "./testing/states.ts";

const peerId = (name: string, peer = "east"): string => `${name}.default.default.external.${peer}`;

goldenTest("peer-upstreams", () => {
  const DestinationPeer = "east";
  const db = serviceUpstream("db", 9191, { DestinationPeer });
  const Config = { protocol: "tcp", connect_timeout_ms: 1500, limits: { max_connections: 5 } };
  const api = serviceUpstream("api", 9192, { DestinationPeer, Config });
  const near = serviceUpstream("cache", 9193, { DestinationPeer, MeshGateway: { Mode: "local" } });
  const named = serviceUpstream("mail", 9194, { DestinationPeer });
  const elb = (address: string, status: string): ReturnType<typeof peerInstance> =>
    peerInstance("mail", "east", { address, status });
  return sidecarState({
    upstreams: [
      db,
      { ...api, instances: new Map([[peerId("api"), [peerInstance("api", "east", { protocol: "grpc" })]]]) },
      { ...near, gateways: new Map([["dc1", [instance("gateway", { address: "10.0.0.7" })]]]) },
      {
        ...named,
        instances: new Map([
          [peerId("mail"), [elb("a.example.com", "critical"), elb("b.example.com", "passing")]],
        ]),
      },
      // No service is exported under this name.
      { ...serviceUpstream("typo", 9195, { DestinationPeer }), instances: new Map([[peerId("typo"), []]]) },
      // No such peering.
      { ...serviceUpstream("db", 9196, { DestinationPeer: "gone" }), bundles: new Map() },
    ],
  });
});

const redirect = entry("service-resolver", { Name: "db", Redirect: { Service: "store", Peer: "east" } });
const split = [
  protocol("web", "http"),
  protocol("moved", "http"),
  entry("service-splitter", { Name: "web", Splits: [{ Weight: 90 }, { Weight: 10, Service: "moved" }] }),
  entry("service-resolver", { Name: "moved", Redirect: { Service: "web", Peer: "west" } }),
];

goldenTest("peer-chains", () => {
  const failover = entry("service-resolver", {
    Name: "shop",
    Failover: {
      "*": { Targets: [{ Peer: "east" }, { Datacenter: "dc2" }, { Service: "store", Peer: "west" }] },
    },
  });
  return sidecarState({
    upstreams: [
      serviceUpstream("db", 9191, { entries: [redirect] }),
      serviceUpstream("shop", 9192, { entries: [failover] }),
      serviceUpstream("web", 9193, { entries: split }),
    ],
  });
});

/** State fields that gateways share with a sidecar. */
const common = (): Omit<ReturnType<typeof sidecarState>, "kind"> => sidecarState();

goldenTest("ingress-peers", () => {
  const written = entry("ingress-gateway", {
    Name: "in",
    Listeners: [
      { Port: 5432, Protocol: "tcp", Services: [{ Name: "db" }] },
      { Port: 8080, Protocol: "http", Services: [{ Name: "web" }] },
    ],
  });
  const listeners = (written.Listeners ?? []).map((listener) => ({
    listener,
    services: (listener.Services ?? []).map((service) => ({
      service,
      upstream: serviceUpstream(service.Name, listener.Port, { entries: [redirect, ...split] }),
    })),
  }));
  return { ...common(), kind: "ingress-gateway", entry: written, listeners };
});

test("API gateway routes reach peered services", () => {
  const gateway = entry("api-gateway", {
    Name: "api",
    Listeners: [{ Name: "web", Port: 8080, Protocol: "http" }],
  });
  const route = entry("http-route", {
    Name: "web",
    Parents: [{ Name: "api" }],
    Rules: [{ Services: [{ Name: "web" }] }],
  });
  const listeners = (gateway.Listeners ?? []).map((listener) => ({
    listener,
    routes: [route],
    certificates: [],
  }));
  const upstreams = [serviceUpstream("web", 0, { entries: split })];
  const generated = resourcesOf({ ...common(), kind: "api-gateway", entry: gateway, listeners, upstreams });
  expect(JSON.stringify(generated.route.get("8080"))).toContain(
    '{"name":"web.default.west.external.west.consul","weight":10}',
  );
  expect([...generated.secret.keys()]).toContain("roots~west");
});

goldenTest("transparent-peers", () => {
  const DestinationPeer = "east";
  const db = serviceUpstream("db", 0, { DestinationPeer });
  const seen = peerInstance("db", "east", { virtual: "240.0.0.7" });
  return sidecarState({
    proxy: sidecarProxy({ Mode: "transparent" }),
    upstreams: [{ ...db, isImplied: true, instances: new Map([[peerId("db"), [seen]]]) }],
  });
});

test("an upstream keeps its settings if a config entry leads to the same peered service", () => {
  const Config = { connect_timeout_ms: 1500 };
  const local = serviceUpstream("store", 9191, { DestinationPeer: "east", Config });
  const { cluster } = resourcesOf(
    sidecarState({ upstreams: [local, serviceUpstream("db", 9192, { entries: [redirect] })] }),
  );
  expect(cluster.get("store.default.east.external.east.consul")).toMatchObject({ connectTimeout: "1.5s" });
});

test.each([
  { beyond: "passing", own: "passing", expected: "HEALTHY" },
  { beyond: "passing", own: "critical", expected: "UNHEALTHY" },
  { beyond: "critical", own: "passing", expected: "UNHEALTHY" },
])(
  "a local gateway ($own) in front of peer instances ($beyond) is $expected",
  ({ beyond, own: local, expected }) => {
    const upstream = serviceUpstream("db", 9191, { DestinationPeer: "east", MeshGateway: { Mode: "local" } });
    const gateways = new Map([["dc1", [instance("gateway", { status: local })]]]);
    const instances = new Map([[peerId("db"), [peerInstance("db", "east", { status: beyond })]]]);
    const { endpoint } = resourcesOf(sidecarState({ upstreams: [{ ...upstream, gateways, instances }] }));
    expect(JSON.stringify(endpoint.get("db.default.east.external.east.consul"))).toContain(`"${expected}"`);
  },
);

test("a prepared query that resolves to a peer trusts that peer's roots", () => {
  const query = {
    ...serviceUpstream("db", 9191, { DestinationType: "prepared_query" }),
    chain: undefined,
    instances: new Map([["", [peerInstance("db", "east")]]]),
    bundles: new Map([["east", peerBundle("east")]]),
  };
  const { cluster } = resourcesOf(sidecarState({ upstreams: [query] }));
  const generated = JSON.stringify(
    cluster.get("db.default.dc1.query.11111111-2222-3333-4444-555555555555.consul"),
  );
  expect(generated).toContain('"sni":"db.default.default.here.external.east.consul"');
  expect(generated).toContain('{"exact":"spiffe://east.consul/ns/default/dc/dc1/svc/db"}');
  expect(generated).toContain('{"name":"roots~east"');
});

test("a target without a trust bundle is omitted, and the others work", () => {
  const entries = [
    entry("service-resolver", { Name: "db", Failover: { "*": { Targets: [{ Peer: "east" }] } } }),
  ];
  const db = { ...serviceUpstream("db", 9191, { entries }), bundles: new Map() };
  const { cluster, secret } = resourcesOf(sidecarState({ upstreams: [db] }));
  const name = "db.default.dc1.internal.11111111-2222-3333-4444-555555555555.consul";
  expect([...cluster.keys()]).toEqual(["local_app", name, `failover-target~0~${name}`]);
  expect([...secret.keys()]).toEqual(["leaf~", "roots"]);
});
