/** Builds the state of a mesh gateway, for WAN federation and cluster peering. */
import type { MeshGatewayState, ExportedServiceState } from "../../../mesh/proxy-state.ts";
import type { PeeringTrustBundle } from "../../../wire/peering/structs.ts";
import { commonState, type StateDeps } from "../state-deps.ts";

/** Consul's metadata key that enables WAN federation through this gateway. */
const federationMeta = "consul-wan-federation";

export function meshGatewayState(deps: StateDeps): MeshGatewayState | undefined {
  const { look, sources, service, datacenter, domains } = deps;
  const common = commonState(deps);
  const names = look(sources.serviceNames());
  const resolvers = look(sources.entries("service-resolver"));
  const defaults = look(sources.entry("service-defaults", service.Service));
  const datacenters = look(sources.datacenters());
  const services = (names ?? []).map((name) => ({
    name,
    resolver: resolvers?.find((one) => one.Name === name),
    instances: look(sources.instances({ service: name, datacenter, filter: "" })) ?? [],
  }));
  const isFederated = service.Meta?.[federationMeta] === "1";
  // Uses the federation state, because cross-datacenter RPCs themselves depend on this gateway.
  const federated = isFederated ? (look(sources.federatedGateways()) ?? {}) : {};
  const others = new Set([...(datacenters ?? []), ...Object.keys(federated)]);
  others.delete(datacenter);
  const gateways = new Map(
    [...others].map((name) => [name, federated[name] ?? look(sources.meshGateways(name)) ?? []]),
  );
  const isPeeringHere = common?.mesh?.Peering?.PeerThroughMeshGateways === true;
  const query = { service: "consul", datacenter, filter: "", isConnect: false };
  const servers = isFederated || isPeeringHere ? (look(sources.instances(query)) ?? []) : [];
  const peered = exportsAndImports(deps);
  const dialed = isPeeringHere ? (look(sources.peers.all()) ?? []) : [];
  if (common === undefined || names === undefined) return undefined;
  return {
    ...common,
    kind: "mesh-gateway",
    services: services.filter(({ instances }) => instances.length > 0),
    gateways,
    limits: defaults?.UpstreamConfig?.Defaults?.Limits ?? null,
    federation: isFederated ? { domain: domains[0] ?? "", servers } : undefined,
    ...peered,
    peering: isPeeringHere ? { servers, dialed } : undefined,
  };
}

/** Collects the services that the gateway exports to and imports from peer clusters. */
function exportsAndImports(deps: StateDeps): Pick<MeshGatewayState, "leaf" | "exports" | "imports"> {
  const { look, sources, service } = deps;
  const bundles = look(sources.peers.trustBundles(service.Service)) ?? [];
  const exports = exportedServices(deps, bundles);
  return {
    leaf: exports.length === 0 ? undefined : look(sources.gatewayLeaf()),
    exports,
    imports: bundles.flatMap(({ PeerName: peer }) => importedServices(deps, peer)),
  };
}

function exportedServices(
  deps: StateDeps,
  bundles: readonly PeeringTrustBundle[],
): readonly ExportedServiceState[] {
  const { look, sources, datacenter } = deps;
  const peersOf = new Map<string, PeeringTrustBundle[]>();
  for (const [peer, services] of look(sources.peers.exports()) ?? []) {
    const bundle = bundles.find(({ PeerName }) => PeerName === peer);
    if (bundle === undefined) continue;
    for (const name of services) peersOf.set(name, [...(peersOf.get(name) ?? []), bundle]);
  }
  // Sorted, because a different order would make Envoy replace its listener.
  const named = [...peersOf].toSorted(([a], [b]) => (a < b ? -1 : 1));
  return named.flatMap(([name, peers]) => {
    const chain = look(sources.chain({ Name: name, EvaluateInDatacenter: datacenter }));
    if (chain === undefined) return [];
    const targets = Object.values(chain.Targets ?? {}).flatMap((target) => {
      if (target?.Datacenter !== datacenter || target.Peer !== "") return [];
      const query = { service: target.Service, datacenter, filter: target.Subset.Filter };
      return [[target.ID, look(sources.instances(query)) ?? []] as const];
    });
    return [{ name, peers: peers.toSorted(byPeer), chain, instances: new Map(targets) }];
  });
}

const byPeer = (a: PeeringTrustBundle, b: PeeringTrustBundle): number => (a.PeerName < b.PeerName ? -1 : 1);

function importedServices(
  { look, sources, datacenter }: StateDeps,
  peer: string,
): MeshGatewayState["imports"] {
  return (look(sources.peers.imports(peer)) ?? []).flatMap((service) => {
    const nodes = look(sources.instances({ service, datacenter, filter: "", peer })) ?? [];
    return nodes.length === 0 ? [] : [nodes];
  });
}
