/** Upstreams in peer clusters. The peer supplies the SNI, SPIFFE IDs and protocol with every instance. */
import { renderSpiffeId } from "../../domain/spiffe.ts";
import { PeeringServiceMeta } from "../../wire/definitions/service.ts";
import type { CheckServiceNode } from "../../wire/structs/catalog.ts";
import {
  CompiledDiscoveryChain,
  DiscoveryGraphNode,
  DiscoveryTarget,
} from "../../wire/structs/discovery-chain.ts";
import { idOf, peerTargetKeyOf } from "../chain/targets.ts";
import type { UpstreamState } from "../proxy-state.ts";
import { upstreamService } from "../service-names.ts";
import { hostnameInstances } from "./clusters/dns-clusters.ts";

/** Returns the peer metadata, which is the same for all instances of a service. */
function peerMetaOf(instances: readonly CheckServiceNode[]): PeeringServiceMeta {
  const withPeerMeta = instances.find(({ Service: service }) => (service?.Connect.PeerMeta ?? null) !== null);
  return withPeerMeta?.Service?.Connect.PeerMeta ?? PeeringServiceMeta.zero;
}

/** Expected TLS identity of an upstream. */
export interface UpstreamIdentity {
  readonly sni: string;
  /** Accepted SPIFFE IDs. */
  readonly uris: readonly string[];
  /** Peer whose CA roots are trusted; "" for the local cluster. */
  readonly peer: string;
}

/** Connection details of a peer target. */
export interface PeerTarget extends UpstreamIdentity {
  /** Instances with host names; empty if a local gateway is dialed instead. */
  readonly named: readonly CheckServiceNode[];
}

/** Returns the connection details of a chain's peer targets, by target ID. */
export function peerTargets(
  chain: CompiledDiscoveryChain | undefined,
  { instances, bundles }: Pick<UpstreamState, "instances" | "bundles">,
): ReadonlyMap<string, PeerTarget> {
  const beyond = Object.values(chain?.Targets ?? {}).filter((one) => one !== null && one.Peer !== "");
  const peerEntries = beyond.flatMap((target) => {
    if (target === null) return [];
    const targetInstances = instances.get(target.ID) ?? [];
    const named = dialedNames(target, targetInstances);
    return [[target.ID, { ...peerIdentity(target.Peer, targetInstances, bundles), named }] as const];
  });
  return new Map(peerEntries);
}

/** Returns the expected identity of a peer's instances. */
export function peerIdentity(
  peer: string,
  instances: readonly CheckServiceNode[],
  bundles: UpstreamState["bundles"],
): UpstreamIdentity {
  const { SNI, SpiffeID } = peerMetaOf(instances);
  // An empty SAN list would accept any service of the peer. Use its CA's ID, which no service has.
  const nobody = renderSpiffeId({ kind: "signing", host: bundles.get(peer)?.TrustDomain ?? "" });
  const uris = SpiffeID === null || SpiffeID.length === 0 ? [nobody] : SpiffeID;
  return { sni: SNI?.[0] ?? "", uris, peer };
}

/** Returns a peer's directly dialed instances that have host names, which EDS cannot carry. */
export function dialedNames(
  { Peer, MeshGateway }: DiscoveryTarget,
  instances: readonly CheckServiceNode[],
): readonly CheckServiceNode[] {
  return Peer === "" || MeshGateway.Mode === "local" ? [] : hostnameInstances(instances, "");
}

/** Fills in the cluster names of peer targets. A target without a trust bundle gets no name. */
export function withPeerNames(
  chain: CompiledDiscoveryChain,
  bundles: UpstreamState["bundles"],
): CompiledDiscoveryChain {
  const targets = Object.entries(chain.Targets ?? {});
  if (targets.every(([, target]) => (target?.Peer ?? "") === "")) return chain;
  const named = targets.map(([id, target]) => {
    if (target === null || target.Peer === "") return [id, target] as const;
    const { Service, Namespace, Peer } = target;
    const host = bundles.get(Peer)?.TrustDomain;
    const Name = host === undefined ? "" : `${Service}.${Namespace}.${Peer}.external.${host}`;
    return [id, { ...target, Name }] as const;
  });
  return { ...chain, Targets: Object.fromEntries(named) };
}

/** Synthesizes the chain of an upstream with `DestinationPeer`. Local config entries do not apply to it. */
export function chainToPeer(
  { upstream, instances }: UpstreamState,
  connectTimeoutNs: number,
): CompiledDiscoveryChain {
  const { DestinationName: service, DestinationPeer: peer, MeshGateway } = upstream;
  const targetKey = peerTargetKeyOf(upstreamService(upstream), peer);
  const ID = idOf(targetKey);
  const Resolver = {
    Default: true,
    ConnectTimeout: connectTimeoutNs,
    RequestTimeout: 0,
    Target: ID,
    Failover: null,
  };

  const StartNode = `resolver:${ID}`;
  return CompiledDiscoveryChain.make({
    ServiceName: service,
    Namespace: targetKey.Namespace,
    Partition: targetKey.Partition,
    Default: true,
    Protocol: peerMetaOf(instances.get(ID) ?? []).Protocol.toLowerCase() || "tcp",
    StartNode,
    Nodes: { [StartNode]: DiscoveryGraphNode.make({ Type: "resolver", Name: ID, Resolver }) },
    Targets: { [ID]: DiscoveryTarget.make({ ...targetKey, ID, MeshGateway }) },
  });
}

/** Returns the memo dependencies of peer targets besides the chain. Instance health is not one of them. */
export function peerDependencies({ upstream, chain, instances, bundles }: UpstreamState): readonly unknown[] {
  const { DestinationPeer } = upstream;
  const peerTargetIds =
    DestinationPeer === "" ? [] : [idOf(peerTargetKeyOf(upstreamService(upstream), DestinationPeer))];
  const beyond = Object.values(chain?.Targets ?? {}).filter((target) => (target?.Peer ?? "") !== "");
  const lists = [...peerTargetIds, ...beyond.map((target) => target?.ID ?? "")].map(
    (id) => instances.get(id) ?? [],
  );
  const named = lists.filter((nodes) => hostnameInstances(nodes, "").length > 0);
  return [...bundles.values(), JSON.stringify(lists.map(peerMetaOf)), ...named];
}
