import { afterEach, expect, test } from "bun:test";
import type { ProxyState } from "../../../mesh/proxy-state.ts";
import { NodeService } from "../../../wire/definitions/service.ts";
import { Peering, PeeringTrustBundle } from "../../../wire/peering/structs.ts";
import {
  configEntryGet,
  configEntryList,
  resolveServiceConfig,
} from "../../../wire/rpc/config-entry-methods.ts";
import { internalServiceDump } from "../../../wire/rpc/dump-methods.ts";
import { catalogServiceList, internalExportedServices } from "../../../wire/rpc/mesh-methods.ts";
import { federationStateGateways } from "../../../wire/rpc/federation-state-methods.ts";
import { catalogDatacenters, healthServiceNodes } from "../../../wire/rpc/methods.ts";
import { catalogGatewayServices } from "../../../wire/rpc/operator-methods.ts";
import { peeringList, trustBundleListByService } from "../../../wire/peering/methods.ts";
import type { JsonObject } from "../../../wire/schema/codec.ts";
import { entryFromJson } from "../../../wire/structs/config/from-json.ts";
import { IngressGateway } from "../../../wire/structs/config/gateways.ts";
import { GatewayService } from "../../../wire/structs/operator-state.ts";
import { entry, serviceUpstream } from "../../../mesh/envoy/testing/states.ts";
import { withCriticalCheck } from "../../../mesh/envoy/testing/critical-check.ts";
import { discoveryChainGet } from "../../../wire/rpc/discovery-chain-methods.ts";
import { PermissionDeniedError } from "../../../wire/rpc/method.ts";
import { instance, MeshWorld } from "../testing/test-world.ts";

let world = new MeshWorld();
afterEach(() => {
  world.ending.abort();
  world = new MeshWorld();
});

function stateOf(Kind: string, Meta: NodeService["Meta"] = null): Promise<ProxyState> {
  world.register(NodeService.make({ Kind, ID: "gate", Service: "gate", Meta }));
  return world.nextState(world.watch({ id: "gate" }));
}

const linked = (Name: string, more: Partial<GatewayService> = {}): GatewayService =>
  GatewayService.make({ Service: { Name }, Gateway: { Name: "gate" }, ...more });

test("an ingress gateway exposes each service that its entry matches, with a certificate for their hosts", async () => {
  const service = { Name: "*", Hosts: null };
  const Listeners = [{ Port: 443, Protocol: "http", TLS: { Enabled: true }, Services: [service] }];
  const Entry = IngressGateway.fromJson({ Kind: "ingress-gateway", Name: "gate", Listeners } as never, "");
  world.servers.handle(configEntryGet, ({ Kind }) => (Kind === "ingress-gateway" ? { Entry } : {}));
  world.servers.handle(catalogGatewayServices, () => ({
    Services: [linked("db", { Port: 443, Protocol: "http", FromWildcard: true, Hosts: ["db.example"] })],
  }));
  const state = await stateOf("ingress-gateway");
  if (state.kind !== "ingress-gateway") throw new Error(state.kind);
  const [offered] = state.listeners[0]?.services ?? [];
  expect(offered?.service.Name).toBe("db");
  expect([...(offered?.upstream.instances.values() ?? [])].flat().length).toBe(1);
  expect(world.leafNames.at(-1)).toEqual(["*.ingress.consul", "*.ingress.dc1.consul", "db.example"]);
});

test("a terminating gateway represents services and destinations", async () => {
  world.servers.handle(catalogGatewayServices, () => ({
    Services: [linked("db"), linked("far", { ServiceKind: "destination" })],
  }));
  world.servers.handle(resolveServiceConfig, ({ Name }) => ({
    ProxyConfig: { protocol: "http" },
    Destination: { Addresses: [`${Name}.example`], Port: 443 },
  }));
  const state = await stateOf("terminating-gateway");
  if (state.kind !== "terminating-gateway") throw new Error(state.kind);
  const [service, destination] = state.services;
  expect([service?.instances?.length, service?.destination]).toEqual([1, null]);
  expect([destination?.instances?.length, destination?.destination?.Addresses]).toEqual([0, ["far.example"]]);
});

test("a mesh gateway has the local services and the remote gateways", async () => {
  world.servers.handle(catalogServiceList, () => ({
    Services: ["db", "db-sidecar-proxy", "plain"].map((Name) => ({ Name })),
  }));
  world.servers.handle(catalogDatacenters, () => ["dc1", "dc2"]);
  world.servers.handle(internalServiceDump, ({ Datacenter }) => ({
    Nodes: Datacenter === "dc2" ? [instance("10.2.0.1")] : [],
  }));
  // From the federation state, since the datacenter may not be reachable yet.
  world.servers.handle(federationStateGateways, () => ({ DatacenterNodes: { dc3: [instance("10.3.0.1")] } }));
  const state = await stateOf("mesh-gateway", { "consul-wan-federation": "1" });
  if (state.kind !== "mesh-gateway") throw new Error(state.kind);
  expect(state.services.map(({ name }) => name)).toEqual(["db"]);
  expect([...state.gateways].map(([name, nodes]) => [name, nodes?.length])).toEqual([
    ["dc2", 1],
    ["dc3", 1],
  ]);
  expect(state.federation?.domain).toBe("consul");
});

test("a mesh gateway has the exports, imports and server addresses of its peers", async () => {
  const east = PeeringTrustBundle.make({ PeerName: "east", TrustDomain: "east.consul" });
  world.servers.handle(trustBundleListByService, ({ Kind }) => ({
    Bundles: Kind === "mesh-gateway" ? [east] : [],
  }));
  world.servers.handle(internalExportedServices, () => ({
    Services: { east: [{ Name: "db" }], pending: [{ Name: "db" }, { Name: "other" }] },
  }));
  world.servers.handle(catalogServiceList, ({ PeerName }) => ({
    Services: PeerName === "east" ? [{ Name: "far" }, { Name: "empty" }] : [],
  }));
  world.servers.handle(catalogDatacenters, () => ["dc1"]);
  const seen: string[] = [];
  world.servers.handle(healthServiceNodes, ({ PeerName, ServiceName, Connect }) => {
    seen.push([PeerName, ServiceName, Connect].join());
    return { Nodes: ["db", "far", "consul"].includes(ServiceName) ? [instance("10.9.0.1")] : [] };
  });
  const mesh = { Kind: "mesh", Peering: { PeerThroughMeshGateways: true } };
  world.servers.handle(configEntryGet, ({ Kind }) => (Kind === "mesh" ? { Entry: entryFromJson(mesh) } : {}));
  world.servers.handle(peeringList, () => ({ Peerings: [Peering.make({ Name: "east" })] }));
  const state = await stateOf("mesh-gateway");
  if (state.kind !== "mesh-gateway") throw new Error(state.kind);
  expect(state.exports.map(({ name, peers }) => [name, peers])).toEqual([["db", [east]]]);
  expect([...(state.exports[0]?.instances.values() ?? [])].flat().length).toBe(1);
  expect(state.imports.length).toBe(1);
  expect(seen).toContain("east,far,true");
  expect(state.leaf).toBeDefined();
  expect(state.peering?.dialed.map(({ Name }) => Name)).toEqual(["east"]);
  expect(state.peering?.servers.length).toBe(1);
});

test("an API gateway opens its conflict-free listeners with their bound routes", async () => {
  const listener = (Name: string): JsonObject => ({ Name, Port: 1, Protocol: "http" });
  const Resource = { Kind: "api-gateway", Name: "gate", SectionName: "crowded" };
  const reference = (Kind: string, Name: string): JsonObject => ({ Kind, Name });
  const entries: Readonly<Record<string, JsonObject>> = {
    "api-gateway/gate": {
      Listeners: [
        { ...listener("open"), TLS: { Certificates: [{ Name: "broken" }] } },
        listener("crowded"),
        listener("new"),
      ],
      Status: { Conditions: [{ Type: "Conflicted", Status: "True", Resource }] },
    },
    "bound-api-gateway/gate": {
      Listeners: [
        { Name: "crowded", Routes: [reference("http-route", "r")] },
        {
          Name: "open",
          Routes: [reference("http-route", "r"), reference("http-route", "gone")],
          Certificates: [reference("inline-certificate", "broken")],
        },
      ],
    },
    "http-route/r": { Rules: [{ Services: [{ Name: "db" }, { Name: "db" }] }] },
    "inline-certificate/broken": { Certificate: "-" },
  };
  world.servers.handle(configEntryGet, ({ Kind, Name }) => {
    const json = entries[`${Kind}/${Name}`];
    return json === undefined ? {} : { Entry: entryFromJson({ Kind, Name, ...json }) };
  });
  const state = await stateOf("api-gateway");
  if (state.kind !== "api-gateway") throw new Error(state.kind);
  expect(state.listeners).toMatchObject([
    { listener: { Name: "open" }, routes: [{ Name: "r" }], certificates: [{ hosts: [] }] },
  ]);
  expect(state.upstreams.map(({ instances }) => [...instances.values()].flat().length)).toEqual([1]);
});

test("a mesh gateway takes its limits from its own service-defaults", async () => {
  world.servers.handle(catalogServiceList, () => ({ Services: [] }));
  world.servers.handle(catalogDatacenters, () => ["dc1"]);
  const UpstreamConfig = { Defaults: { Limits: { MaxConnections: 7 } } };
  const Entry = entryFromJson({ Kind: "service-defaults", Name: "gate", UpstreamConfig });
  world.servers.handle(configEntryGet, ({ Kind, Name }) =>
    Kind === Entry.Kind && Name === "gate" ? { Entry } : {},
  );
  expect(await stateOf("mesh-gateway")).toMatchObject({ limits: { MaxConnections: 7 } });
});

test("an API gateway closes a port without certificates, and keeps unbound routes, whatever the leader has bound", async () => {
  const Listeners = [
    { Name: "open", Port: 1 },
    { Name: "missing", Port: 2, TLS: { Certificates: [{ Name: "gone" }] } },
    { Name: "beside", Port: 2 },
    { Name: "refused", Port: 3, TLS: { Certificates: [{ Name: "secret" }] } },
    { Name: "secret", Port: 4 },
  ].map(({ Name, Port, TLS = null }) => ({ Name, Port, TLS, Protocol: "http" }));
  const bound = Listeners.map(({ Name }) => ({ Name, Routes: [{ Kind: "http-route", Name }] }));
  world.servers.handle(configEntryGet, ({ Kind, Name }) => {
    if (Name === "secret") throw new PermissionDeniedError("no");
    if (Kind === "api-gateway") return { Entry: entry(Kind, { Name, Listeners }) };
    if (Kind === "bound-api-gateway") return { Entry: entry(Kind, { Name, Listeners: bound }) };
    return Kind === "http-route" ? { Entry: entry(Kind, { Name }) } : {};
  });
  const Entries = [
    entry("http-route", { Name: "new", Parents: [{ Name: "Gate" }] }),
    entry("http-route", { Name: "open", Parents: [{ Name: "gate" }] }),
    entry("http-route", {
      Name: "other",
      Parents: [{ Name: "far" }, { Name: "gate", SectionName: "beside" }],
    }),
  ];
  world.servers.handle(configEntryList, ({ Kind }) => (Kind === "http-route" ? { Entries } : {}));
  expect(await stateOf("api-gateway")).toMatchObject({
    listeners: [{ listener: { Name: "open" }, routes: [{ Name: "new" }, { Name: "open" }] }],
  });
});

test.each([
  ["its proxies", [instance("proxy")], instance("db"), ["proxy"]],
  ["the terminating gateway", [], instance("db"), ["gateway"]],
  ["no gateway without a healthy instance", [], withCriticalCheck(instance("db"), "tcp"), []],
])("a subset uses %s", async (_, ...[proxies, behind, expected]) => {
  const Subsets = { v1: { Filter: "Service.Meta.v == 1" } };
  const entries = [entry("service-resolver", { Name: "db", DefaultSubset: "v1", Subsets })];
  world.servers.handle(discoveryChainGet, () => ({
    Chain: serviceUpstream("db", 0, { entries }).chain ?? null,
  }));
  world.servers.handle(healthServiceNodes, ({ Connect, Filter }) => {
    if (!Connect) return { Nodes: [behind] };
    return { Nodes: Filter === Subsets.v1.Filter ? proxies : [instance("gateway")] };
  });
  const { upstreams } = await world.next(world.watch());
  const found = upstreams.flatMap(({ instances }) => [...instances.values()].flat());
  expect(found.map((one) => one?.Node?.Address)).toEqual([...expected]);
});
