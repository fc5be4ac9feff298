/**
 * Mesh gateway resources for services exported to peers.
 *
 * TCP connections pass through unchanged. For HTTP services the gateway terminates TLS, routes by the discovery chain,
 * connects with its own certificate, and forwards the caller's identity in the XFCC header.
 */
import type { CompiledDiscoveryChain } from "../../../wire/structs/discovery-chain.ts";
import { isL7Protocol } from "../../chain/entries.ts";
import type { ExportedServiceState, MeshGatewayState } from "../../proxy-state.ts";
import { chainClusters, chainEndpoints } from "../clusters/chain-clusters.ts";
import { proxyFilter } from "../filters.ts";
import { chainLabel, exportedSni } from "../names.ts";
import type { Message, Parts } from "../proto.ts";
import { withLiveSplits } from "../live-splits.ts";
import { chainHost, routeTable } from "../routes.ts";
import { upstreamSettings } from "../settings.ts";
import { callersOf, incomingTls, outgoingTls, type Identity } from "../tls.ts";
import { onlyCluster } from "../upstream-plan.ts";
import type { GatewayContext } from "./clusters.ts";

export interface ExportedParts extends Omit<Parts, "listener"> {
  /** Filter chains that match the service's exported SNIs. */
  readonly filterChains: readonly Message[];
}

const nothing: ExportedParts = { filterChains: [], cluster: [], endpoint: [], route: [] };

export function exportedParts(state: MeshGatewayState, context: GatewayContext): readonly ExportedParts[] {
  const { leaf, mesh, exports } = state;
  const identity = leaf === undefined ? undefined : { leaf, source: context.source };
  return exports.map((service) => {
    const { name, peers, chain, instances } = service;
    const reasons = [context, mesh, leaf === undefined, chain, ...peers, ...instances.values()];
    return context.memo.get(`export ${name}`, reasons, () => partsOf(service, { mesh, identity }, context));
  });
}

function partsOf(
  { name, peers, chain: fullChain, instances }: ExportedServiceState,
  { mesh, identity }: Pick<MeshGatewayState, "mesh"> & { readonly identity: Identity | undefined },
  context: GatewayContext,
): ExportedParts {
  const chain = localChain(fullChain, context.here.datacenter);
  const { Protocol: protocol } = chain;
  const readsRequests = isL7Protocol(protocol);
  // A filter chain without server names would match all connections.
  if (peers.length === 0 || (readsRequests && identity === undefined)) return nothing;

  const serverNames = peers.map((bundle) => exportedSni(name, bundle.PeerName, context.here));
  const common = { protocol, label: chainLabel(chain), scope: "mesh_gateway_local_peered.", routeName: name };
  const endpoint = chainEndpoints(chain, { instances, gateways: new Map() }, context);
  const clusters = (tls: ReturnType<typeof outgoingTls>): readonly Message[] =>
    chainClusters(chain, { context, settings: upstreamSettings(null, context.warn), protocol, tls });

  if (!readsRequests || identity === undefined) {
    const cluster = onlyCluster(chain);
    if (cluster === undefined) return nothing;
    return {
      filterChains: [
        { filterChainMatch: { serverNames }, filters: [proxyFilter(context, { ...common, cluster })] },
      ],
      cluster: clusters(() => ({})).map(withoutTls),
      endpoint,
      route: [],
    };
  }

  const filter = proxyFilter(context, { ...common, cluster: undefined, clientDetails: "SANITIZE_SET" });
  const inboundTls = { protocol, callers: callersOf(peers) };
  return {
    filterChains: [
      {
        filterChainMatch: { serverNames },
        filters: [filter],
        transportSocket: incomingTls(identity, mesh?.TLS?.Incoming, inboundTls),
      },
    ],
    cluster: clusters(outgoingTls(identity, mesh?.TLS?.Outgoing)),
    endpoint,
    route: [routeTable(name, [chainHost(withLiveSplits(chain, { instances }), name, ["*"])])],
  };
}

/** Passthrough traffic is already encrypted. */
function withoutTls(cluster: Message): Message {
  const { transportSocket: _, ...plain } = cluster;
  return plain;
}

/**
 * Restricts a chain to local targets and drops failover. Cluster names get a prefix, to keep them apart from the
 * clusters for other datacenters.
 */
function localChain(chain: CompiledDiscoveryChain, datacenter: string): CompiledDiscoveryChain {
  const targets = Object.entries(chain.Targets ?? {}).flatMap(([id, target]) =>
    target?.Datacenter === datacenter && target.Peer === ""
      ? [[id, { ...target, Name: `exported~${target.Name}` }] as const]
      : [],
  );
  const nodes = Object.entries(chain.Nodes ?? {}).map(([id, node]) => {
    const isResolver = node !== null && node.Resolver !== null;
    return [id, isResolver ? { ...node, Resolver: { ...node.Resolver, Failover: null } } : node] as const;
  });
  return { ...chain, Targets: Object.fromEntries(targets), Nodes: Object.fromEntries(nodes) };
}
