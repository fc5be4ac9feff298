/** Resolves a proxy's upstreams to their endpoints. */
import { qualify } from "../../domain/qualified-name.ts";
import { millisecondNs } from "../../lib/duration.ts";
import {
  gatewayDatacenter,
  idOf,
  peerTargetKeyOf,
  serviceOfTarget,
  targetKeyOf,
} from "../../mesh/chain/targets.ts";
import { isHealthy } from "../../mesh/envoy/endpoints.ts";
import type { Endpoints, UpstreamState } from "../../mesh/proxy-state.ts";
import { upstreamService } from "../../mesh/service-names.ts";
import type { Upstream } from "../../wire/definitions/proxy.ts";
import type { CompiledDiscoveryChain, DiscoveryTarget } from "../../wire/structs/discovery-chain.ts";
import type { PeeringTrustBundle } from "../../wire/peering/structs.ts";
import type { StateDeps } from "./state-deps.ts";

/** Returns `undefined` until the upstream's discovery chain is known. */
export function upstreamState(deps: StateDeps, upstream: Upstream): UpstreamState | undefined {
  if (upstream.DestinationType === "prepared_query") return queryState(deps, upstream);
  if (upstream.DestinationPeer !== "") return peeredState(deps, upstream);
  const { readPart, sources, datacenter } = deps;
  const settings = deps.derived.settingsOf(upstream);
  const chain = readPart(
    sources.chain(upstreamService(upstream), {
      EvaluateInDatacenter: upstream.Datacenter || datacenter,
      OverrideMeshGateway: upstream.MeshGateway,
      OverrideProtocol: settings.Protocol,
      OverrideConnectTimeout: settings.ConnectTimeoutMs * millisecondNs,
    }),
  );
  if (chain === undefined) return undefined;
  return { upstream, isImplied: false, chain, directAddresses: new Map(), ...chainEndpoints(deps, chain) };
}

/** Returns the instances of each target, with the mesh gateways and trust bundles needed to reach them. */
export function chainEndpoints(
  deps: StateDeps,
  chain: CompiledDiscoveryChain,
): Pick<UpstreamState, "instances" | "gateways" | "bundles"> {
  const { read, readPart, readEndpoints, sources, datacenter: here, service: proxy } = deps;
  const instances = new Map<string, Endpoints>();
  const gateways = new Map<string, Endpoints>();
  const bundles = new Map<string, PeeringTrustBundle>();

  for (const target of Object.values(chain.Targets ?? {})) {
    if (target === null) continue;
    const { Peer: peer } = target;
    instances.set(target.ID, targetEndpoints(deps, target));
    const bundle = peer === "" ? null : read(sources.peers.trustBundle(peer));
    if (bundle) bundles.set(peer, bundle);
    const beyond = gatewayDatacenter(target, here);
    if (beyond !== undefined && !gateways.has(beyond)) {
      gateways.set(beyond, readEndpoints(sources.meshGateways(beyond)));
    }
  }

  const { Datacenter } = chain;
  const own = qualify(chain.Namespace, chain.ServiceName);
  const targetId = idOf(targetKeyOf(own, Datacenter));
  // A transparent proxy matches on the service's own addresses, even if the chain routes elsewhere.
  if (
    proxy.Proxy.Mode === "transparent" &&
    instances.get(targetId) === undefined &&
    (Datacenter || here) === here
  ) {
    const found = readPart(sources.instances({ service: own, datacenter: here, filter: "" }));
    if (!instances.has(targetId)) instances.set(targetId, found);
  }

  return { instances, gateways, bundles };
}

/** A subset without proxies gets the service's terminating gateways, if it has a healthy instance behind them. */
export function targetEndpoints(
  { readEndpoints, sources, datacenter }: StateDeps,
  target: DiscoveryTarget,
): Endpoints {
  const { Datacenter, Peer: peer, Subset } = target;
  const query = { service: serviceOfTarget(target), datacenter: Datacenter || datacenter, peer };
  const proxies = readEndpoints(sources.instances({ ...query, filter: Subset.Filter }));
  if (Subset.Filter === "" || peer !== "" || proxies?.length !== 0) return proxies;
  const gateways = readEndpoints(
    sources.instances({ ...query, filter: 'Service.Kind == "terminating-gateway"' }),
  );
  if (gateways === undefined || gateways.length === 0) return gateways;
  const behind = readEndpoints(sources.instances({ ...query, filter: Subset.Filter, isConnect: false }));
  return behind && (behind.some((node) => isHealthy(node, Subset.OnlyPassing)) ? gateways : proxies);
}

/** A peered upstream has no discovery chain: the peer's config entries apply, not ours. */
function peeredState(
  { read, readPart, readEndpoints, sources, datacenter }: StateDeps,
  upstream: Upstream,
): UpstreamState | undefined {
  const service = upstreamService(upstream);
  const { DestinationPeer: peer, MeshGateway } = upstream;
  const target = { ...peerTargetKeyOf(service, peer), MeshGateway };
  const bundle = read(sources.peers.trustBundle(peer));
  const beyond = gatewayDatacenter(target, datacenter);
  const gateways = beyond === undefined ? undefined : readEndpoints(sources.meshGateways(beyond));
  // The instances also give the protocol.
  const instances = readPart(sources.instances({ service, datacenter, peer, filter: "" }));
  if (instances === undefined) return undefined;
  return {
    upstream,
    isImplied: false,
    chain: undefined,
    instances: new Map([[idOf(target), instances]]),
    gateways: new Map(beyond === undefined ? [] : [[beyond, gateways]]),
    directAddresses: new Map(),
    bundles: new Map(bundle ? [[peer, bundle]] : []),
  };
}

function queryState(
  { read, readEndpoints, sources, datacenter }: StateDeps,
  upstream: Upstream,
): UpstreamState {
  const found = readEndpoints(sources.found(upstream.DestinationName, upstream.Datacenter || datacenter));
  // The query may have failed over to a peer.
  const peer = found?.[0]?.Node?.PeerName ?? "";
  const bundle = peer === "" ? undefined : read(sources.peers.trustBundle(peer));
  return {
    upstream,
    isImplied: false,
    chain: undefined,
    instances: new Map([["", peer !== "" && !bundle ? [] : found]]),
    gateways: new Map(),
    directAddresses: new Map(),
    bundles: new Map(bundle ? [[peer, bundle]] : []),
  };
}
