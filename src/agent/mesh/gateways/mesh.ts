/** Builds the state of a mesh gateway, for WAN federation and cluster peering. */
import { concatSliced, type SlicedWork } from "../../../lib/async/sliced-work.ts";
import { indexByName } from "../../../lib/collections/index-by.ts";
import { buildParts } from "../../../mesh/build-pace.ts";
import type { MeshGatewayState, ExportedServiceState } from "../../../mesh/proxy-state.ts";
import { identityOf } from "../../../mesh/service-names.ts";
import type { PeeringTrustBundle } from "../../../wire/peering/structs.ts";
import { commonState, type StateDeps } from "../state-deps.ts";
import { targetEndpoints } from "../upstreams.ts";

/** Consul's metadata key that enables WAN federation through this gateway. */
const federationMeta = "consul-wan-federation";

export function* meshGatewayState(deps: StateDeps): SlicedWork<MeshGatewayState | undefined> {
  const { read, readPart, sources, service, datacenter, domains } = deps;
  const common = commonState(deps);
  const names = read(sources.serviceNames());
  const resolvers = indexByName(read(sources.entries("service-resolver")));
  const defaults = read(sources.entry("service-defaults", identityOf(service)));
  const datacenters = read(sources.datacenters());
  const services = yield* buildParts(names ?? [], (name) => ({
    name,
    resolver: resolvers.get(name),
    instances: readPart(sources.instances({ service: name, datacenter, filter: "" })) ?? [],
  }));

  const isFederated = service.Meta?.[federationMeta] === "1";
  const gateways = remoteGateways(deps, datacenters, isFederated);

  const isPeeringHere = common?.mesh?.Peering?.PeerThroughMeshGateways === true;
  const query = { service: "consul", datacenter, filter: "", isConnect: false };
  const servers = isFederated || isPeeringHere ? (read(sources.instances(query)) ?? []) : [];
  const peered = yield* exportsAndImports(deps);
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

function remoteGateways(
  { read, readEndpoints, sources, datacenter }: StateDeps,
  datacenters: readonly string[] | undefined,
  isFederated: boolean,
): MeshGatewayState["gateways"] {
  // Also names the datacenters whose servers have left the WAN pool.
  const federated = read(sources.federatedGateways()) ?? {};
  const others = new Set([...(datacenters ?? []), ...Object.keys(federated)]);
  others.delete(datacenter);
  return new Map(
    // With federation through gateways, the RPC to another datacenter itself depends on this list.
    [...others].map((name) => [
      name,
      (isFederated ? federated[name] : null) ?? readEndpoints(sources.meshGateways(name)),
    ]),
  );
}

/** Collects the services that the gateway exports to and imports from peer clusters. */
function* exportsAndImports(
  deps: StateDeps,
): SlicedWork<Pick<MeshGatewayState, "leaf" | "exports" | "imports">> {
  const { read, sources, service } = deps;
  const bundles = read(sources.peers.trustBundles(identityOf(service))) ?? [];
  const exports = yield* exportedServices(deps, bundles);
  return {
    leaf: exports.length === 0 ? undefined : deps.readLeaf(sources.gatewayLeaf(), ""),
    exports,
    imports: yield* concatSliced(bundles.map(({ PeerName: peer }) => importedServices(deps, peer))),
  };
}

function* exportedServices(
  deps: StateDeps,
  bundles: readonly PeeringTrustBundle[],
): SlicedWork<readonly ExportedServiceState[]> {
  const { read, readPart, sources, datacenter } = deps;
  const peersOf = new Map<string, PeeringTrustBundle[]>();
  for (const [peer, services] of read(sources.peers.exports()) ?? []) {
    const bundle = bundles.find(({ PeerName }) => PeerName === peer);
    if (bundle === undefined) continue;
    for (const name of services) peersOf.set(name, [...(peersOf.get(name) ?? []), bundle]);
  }
  // Sorted, because a different order would make Envoy replace its listener.
  const named = [...peersOf].toSorted(([a], [b]) => (a < b ? -1 : 1));
  return yield* buildParts(named, ([name, peers]) => {
    const chain = readPart(sources.chain(name, { EvaluateInDatacenter: datacenter }));
    if (chain === undefined) return undefined;
    const targets = Object.values(chain.Targets ?? {}).flatMap((target) => {
      if (target?.Datacenter !== datacenter || target.Peer !== "") return [];
      return [[target.ID, targetEndpoints(deps, target)] as const];
    });
    return { name, peers: peers.toSorted(byPeer), chain, instances: new Map(targets) };
  });
}

const byPeer = (a: PeeringTrustBundle, b: PeeringTrustBundle): number => (a.PeerName < b.PeerName ? -1 : 1);

function* importedServices(
  { read, readPart, sources, datacenter }: StateDeps,
  peer: string,
): SlicedWork<MeshGatewayState["imports"]> {
  return yield* buildParts(read(sources.peers.imports(peer)) ?? [], (service) => {
    const nodes = readPart(sources.instances({ service, datacenter, filter: "", peer })) ?? [];
    return nodes.length === 0 ? undefined : nodes;
  });
}
