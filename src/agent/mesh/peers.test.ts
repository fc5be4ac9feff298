import { afterEach, expect, test } from "bun:test";
import type { SidecarState } from "../../mesh/proxy-state.ts";
import { Upstream } from "../../wire/definitions/proxy.ts";
import { PeeringTrustBundle } from "../../wire/peering/structs.ts";
import { discoveryChainGet } from "../../wire/rpc/discovery-chain-methods.ts";
import { internalServiceDump } from "../../wire/rpc/dump-methods.ts";
import { internalIntentionUpstreams, internalPeeredUpstreams } from "../../wire/rpc/mesh-methods.ts";
import { healthServiceNodes } from "../../wire/rpc/methods.ts";
import { trustBundleRead } from "../../wire/peering/methods.ts";
import { preparedQueryExecute } from "../../wire/rpc/prepared-query-methods.ts";
import { Node } from "../../wire/structs/catalog.ts";
import { entriesIn } from "../../mesh/chain/entries.ts";
import { compileChain } from "../../mesh/chain/compile.ts";
import { entryFromJson } from "../../wire/structs/config/from-json.ts";
import { instance, MeshWorld, sidecar } from "./testing/test-world.ts";

let world = peeredWorld();
afterEach(() => {
  world.ending.abort();
  world = peeredWorld();
});

/** Peers with `east`, whose services have one instance each. */
function peeredWorld(): MeshWorld {
  const peered = new MeshWorld();
  peered.servers.handle(healthServiceNodes, ({ PeerName }) => ({
    Nodes: [instance(PeerName === "east" ? "10.9.0.1" : "10.0.0.1")],
  }));
  peered.servers.handle(trustBundleRead, ({ Name: PeerName }) =>
    PeerName === "east" ? { Bundle: PeeringTrustBundle.make({ PeerName, TrustDomain: "e.consul" }) } : {},
  );
  peered.servers.handle(internalServiceDump, () => ({ Nodes: [instance("10.0.0.7")] }));
  return peered;
}

function follow(proxy: Partial<typeof sidecar.Proxy>): Promise<SidecarState> {
  world.register({ ...sidecar, Proxy: { ...sidecar.Proxy, ...proxy } });
  return world.next(world.watch());
}

const shown = ({ upstreams }: SidecarState): unknown =>
  upstreams.map(({ upstream, instances, gateways, bundles }) => ({
    to: `${upstream.DestinationName}@${upstream.DestinationPeer}`,
    instances: Object.fromEntries([...instances].map(([id, all]) => [id, all?.[0]?.Node?.Address])),
    gateways: [...gateways.keys()],
    trusts: [...bundles].map(([peer, { TrustDomain }]) => `${peer}: ${TrustDomain}`),
  }));

test("peered upstreams use the imported instances, the peer's trust bundle, and gateways if configured", async () => {
  const upstream = (port: number, more: Partial<Upstream>): Upstream =>
    Upstream.make({ DestinationName: "db", LocalBindPort: port, DestinationPeer: "east", ...more });
  const Upstreams = [
    upstream(1, {}),
    upstream(2, { DestinationName: "api", MeshGateway: { Mode: "local" } }),
    upstream(3, { DestinationPeer: "gone" }),
  ];
  expect(shown(await follow({ Upstreams }))).toEqual([
    {
      to: "db@east",
      instances: { "db.default.default.external.east": "10.9.0.1" },
      gateways: [],
      trusts: ["east: e.consul"],
    },
    {
      to: "api@east",
      instances: { "api.default.default.external.east": "10.9.0.1" },
      gateways: ["dc1"],
      trusts: ["east: e.consul"],
    },
    {
      to: "db@gone",
      instances: { "db.default.default.external.gone": "10.0.0.1" },
      gateways: [],
      trusts: [],
    },
  ]);
});

test("config entries can target peers", async () => {
  const failover = entryFromJson({
    Kind: "service-resolver",
    Name: "db",
    Failover: { "*": { Targets: [{ Peer: "east" }, { Datacenter: "dc2" }] } },
  });
  world.servers.handle(discoveryChainGet, ({ Name: service }) => ({
    Chain: compileChain(entriesIn([failover]), { service, datacenter: "dc1", trustDomain: "1.consul" }),
  }));
  expect(shown(await follow({}))).toEqual([
    {
      to: "db@",
      instances: {
        "db.default.default.dc1": "10.0.0.1",
        "db.default.default.external.east": "10.9.0.1",
        "db.default.default.dc2": "10.0.0.1",
      },
      gateways: [],
      trusts: ["east: e.consul"],
    },
  ]);
});

test("a prepared query that fails over to a peer includes its trust bundle", async () => {
  const beyond = instance("10.9.0.1");
  const Nodes = [{ ...beyond, Node: Node.make({ Address: "10.9.0.1", PeerName: "east" }) }];
  world.servers.handle(preparedQueryExecute, () => ({ Nodes }));
  const DestinationType = "prepared_query";
  const Upstreams = [Upstream.make({ DestinationName: "near", DestinationType, LocalBindPort: 1 })];
  expect(shown(await follow({ Upstreams }))).toEqual([
    { to: "near@", instances: { "": "10.9.0.1" }, gateways: [], trusts: ["east: e.consul"] },
  ]);
});

test("a transparent proxy reaches all imported services", async () => {
  world.servers.handle(internalIntentionUpstreams, () => ({ Services: [{ Name: "mail" }] }));
  const service = (Name: string): { ServiceName: { Name: string }; Peer: string } => ({
    ServiceName: { Name },
    Peer: "east",
  });
  world.servers.handle(internalPeeredUpstreams, () => ({ Services: [service("mail"), service("db")] }));
  const Upstreams = [
    Upstream.make({ DestinationName: "db", DestinationPeer: "east", LocalBindPort: 9191 }),
    Upstream.make({ DestinationName: "*", CentrallyConfigured: true, MeshGateway: { Mode: "local" } }),
  ];
  const { upstreams } = await follow({ Mode: "transparent", Upstreams });
  expect(
    upstreams.map(({ upstream, isImplied }) => [
      upstream.DestinationName,
      upstream.DestinationPeer,
      upstream.MeshGateway.Mode,
      isImplied,
    ]),
  ).toEqual([
    ["db", "east", "", false],
    ["mail", "", "local", true],
    ["mail", "east", "local", true],
  ]);
});
