/** Mesh gateway resources for cluster peering: imported services and server-to-server traffic. */
import { addressesToDial, isDialer } from "../../../domain/peering-state.ts";
import { parseIp } from "../../../lib/ip.ts";
import { parseHostPort, type NetAddress } from "../../../lib/net.ts";
import { peeringServerName } from "../../../domain/spiffe.ts";
import type { Peering } from "../../../wire/peering/structs.ts";
import type { CheckServiceNode } from "../../../wire/structs/catalog.ts";
import type { MeshGatewayState } from "../../proxy-state.ts";
import { edsFields, outlierDetectionFields } from "../clusters/cluster-parts.ts";
import { tcpFilter } from "../filters.ts";
import { dnsClusterFields } from "../clusters/dns-clusters.ts";
import { socketAddress, type Message } from "../proto.ts";
import { gatewayCluster, type GatewayCluster, type GatewayContext } from "./clusters.ts";
import { connectTimeout } from "./settings.ts";

type Clusters = ReturnType<typeof gatewayCluster>;

/** Builds a cluster per imported service, named by its SNI in the peer. */
export function importedClusters(
  { imports }: MeshGatewayState,
  context: GatewayContext,
): readonly Clusters[] {
  return imports.flatMap((nodes) => {
    const name = nodes[0]?.Service?.Connect.PeerMeta?.SNI?.[0]?.toLowerCase();
    if (name === undefined) return [];
    return [
      context.memo.get(`import ${name}`, [context, nodes], () =>
        gatewayCluster({ name, nodes, onlyPassing: false, isRemote: true }, context),
      ),
    ];
  });
}

/** Builds the cluster through which peers reach the local voting servers on their gRPC TLS port. */
export function serversForPeers(
  { peering, datacenter }: MeshGatewayState,
  context: GatewayContext,
): GatewayCluster | undefined {
  const nodes = (peering?.servers ?? []).flatMap((server): readonly CheckServiceNode[] => {
    const { Service: service } = server;
    const port = Number(service?.Meta?.["grpc_tls_port"]);
    if (service === null || service.Meta?.["read_replica"] === "true") return [];
    if (Number.isInteger(port) && port > 0) return [{ ...server, Service: { ...service, Port: port } }];
    context.warn(`peers cannot reach the server ${server.Node?.Node}, which has no gRPC TLS port`);
    return [];
  });
  if (nodes.length === 0) return undefined;
  return {
    name: peeringServerName(datacenter, context.here.trustDomain),
    nodes,
    onlyPassing: false,
    isRemote: false,
  };
}

/** Forwards local servers' connections to a peer's servers, matching the server name from the peering token. */
export interface DialedServers extends Clusters {
  readonly filterChain: Message;
}

export function dialedServers(
  { peering }: MeshGatewayState,
  context: GatewayContext,
): readonly DialedServers[] {
  // Several peerings may share a server name; the most recently modified one wins.
  const byName = new Map<string, Peering>();
  for (const dialedPeering of peering?.dialed ?? []) {
    const known = byName.get(dialedPeering.PeerServerName);
    if (isDialer(dialedPeering) && (known?.ModifyIndex ?? -1) < dialedPeering.ModifyIndex) {
      byName.set(dialedPeering.PeerServerName, dialedPeering);
    }
  }
  return [...byName]
    .toSorted(([a], [b]) => (a < b ? -1 : 1))
    .flatMap(([name, dialedPeering]) => {
      const addresses = addressesToDial(dialedPeering).flatMap((address) => parseHostPort(address) ?? []);
      if (addresses.length === 0) return [];
      const scope = "mesh_gateway_remote_peering_servers.";
      const filters = [tcpFilter(context, { scope, label: name, cluster: name })];
      const filterChain = { filterChainMatch: { serverNames: [name] }, filters };
      return [{ ...addressesCluster(name, addresses, context), filterChain }];
    });
}

/** A cluster cannot mix host names and IP addresses here; host names take precedence. */
function addressesCluster(name: string, addresses: readonly NetAddress[], context: GatewayContext): Clusters {
  const named = addresses.filter(({ host }) => parseIp(host) === undefined);
  const lbEndpoints = (named.length === 0 ? addresses : named).map(({ host, port }) => ({
    endpoint: { address: socketAddress(host, port) },
  }));
  const common = { name, connectTimeout: connectTimeout(context.gateway), ...outlierDetectionFields() };
  if (named.length > 0) {
    return { cluster: { ...common, ...dnsClusterFields(name, "STRICT_DNS", lbEndpoints) }, endpoints: [] };
  }
  const { commonLbConfig: _, ...eds } = edsFields(context.source);
  return {
    cluster: { ...common, ...eds },
    endpoints: [{ clusterName: name, endpoints: [{ lbEndpoints }] }],
  };
}
