/** Builds the state of a mesh gateway, for WAN federation and cluster peering. */
import { serviceOfTarget } from "../../../mesh/chain/targets.ts";
import type { MeshGatewayState, ExportedServiceState } from "../../../mesh/proxy-state.ts";
import { identityOf } from "../../../mesh/service-names.ts";
import type { PeeringTrustBundle } from "../../../wire/peering/structs.ts";
import { commonState, type StateDeps } from "../state-deps.ts";

/** Consul's metadata key that enables WAN federation through this gateway. */
const federationMeta = "consul-wan-federation";

export function meshGatewayState(deps: StateDeps): MeshGatewayState | undefined {
  const { read, sources, service, datacenter, domains } = deps;
  const common = commonState(deps);
  const names = read(sources.serviceNames());
  const resolvers = read(sources.entries("service-resolver"));
  const defaults = read(sources.entry("service-defaults", identityOf(service)));
  const datacenters = read(sources.datacenters());
  const services = (names ?? []).map((name) => ({
    name,
    resolver: resolvers?.find((one) => one.Name === name),
    instances: read(sources.instances({ service: name, datacenter, filter: "" })) ?? [],
  }));
  const isFederated = service.Meta?.[federationMeta] === "1";
  // Uses the federation state, because cross-datacenter RPCs themselves depend on this gateway.
  const federated = isFederated ? (read(sources.federatedGateways()) ?? {}) : {};
  const others = new Set([...(datacenters ?? []), ...Object.keys(federated)]);
  others.delete(datacenter);
  const gateways = new Map(
    [...others].map((name) => [name, federated[name] ?? read(sources.meshGateways(name)) ?? []]),
  );
  const isPeeringHere = common?.mesh?.Peering?.PeerThroughMeshGateways === true;
  const query = { service: "consul", datacenter, filter: "", isConnect: false };
  const servers = isFederated || isPeeringHere ? (read(sources.instances(query)) ?? []) : [];
  const peered = exportsAndImports(deps);
  const dialed = isPeeringHere ? (read(sources.peers.all()) ?? []) : [];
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
  const { read, sources, service } = deps;
  const bundles = read(sources.peers.trustBundles(identityOf(service))) ?? [];
  const exports = exportedServices(deps, bundles);
  return {
    leaf: exports.length === 0 ? undefined : read(sources.gatewayLeaf()),
    exports,
    imports: bundles.flatMap(({ PeerName: peer }) => importedServices(deps, peer)),
  };
}

function exportedServices(
  deps: StateDeps,
  bundles: readonly PeeringTrustBundle[],
): readonly ExportedServiceState[] {
  const { read, sources, datacenter } = deps;
  const peersOf = new Map<string, PeeringTrustBundle[]>();
  for (const [peer, services] of read(sources.peers.exports()) ?? []) {
    const bundle = bundles.find(({ PeerName }) => PeerName === peer);
    if (bundle === undefined) continue;
    for (const name of services) peersOf.set(name, [...(peersOf.get(name) ?? []), bundle]);
  }
  // Sorted, because a different order would make Envoy replace its listener.
  const named = [...peersOf].toSorted(([a], [b]) => (a < b ? -1 : 1));
  return named.flatMap(([name, peers]) => {
    const chain = read(sources.chain(name, { EvaluateInDatacenter: datacenter }));
    if (chain === undefined) return [];
    const targets = Object.values(chain.Targets ?? {}).flatMap((target) => {
      if (target?.Datacenter !== datacenter || target.Peer !== "") return [];
      const query = { service: serviceOfTarget(target), datacenter, filter: target.Subset.Filter };
      return [[target.ID, read(sources.instances(query)) ?? []] as const];
    });
    return [{ name, peers: peers.toSorted(byPeer), chain, instances: new Map(targets) }];
  });
}

const byPeer = (a: PeeringTrustBundle, b: PeeringTrustBundle): number => (a.PeerName < b.PeerName ? -1 : 1);

function importedServices(
  { read, sources, datacenter }: StateDeps,
  peer: string,
): MeshGatewayState["imports"] {
  return (read(sources.peers.imports(peer)) ?? []).flatMap((service) => {
    const nodes = read(sources.instances({ service, datacenter, filter: "", peer })) ?? [];
    return nodes.length === 0 ? [] : [nodes];
  });
}
