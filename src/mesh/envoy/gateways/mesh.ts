/**
 * Envoy resources of a mesh gateway, which connects datacenters and peers. It routes TLS connections by SNI, and
 * terminates only HTTP traffic from peers.
 */
import type { SlicedWork } from "../../../lib/async/sliced-work.ts";
import type { CheckServiceNode } from "../../../wire/structs/catalog.ts";
import { buildParts } from "../../build-pace.ts";
import type { MeshGatewayState } from "../../proxy-state.ts";
import { circuitBreakerFields, loadBalancerFields } from "../clusters/cluster-parts.ts";
import { textOf } from "../escape-hatch.ts";
import { tcpFilter } from "../filters.ts";
import { listener } from "../listener.ts";
import type { Message, Parts } from "../proto.ts";
import type { Receiver } from "../receiver.ts";
import { gatewayCluster, gatewayContextOf, type GatewayCluster, type GatewayContext } from "./clusters.ts";
import { sniClusterFilter, tlsInspectorFilter } from "./sni-filters.ts";
import { exportedParts } from "./exported.ts";
import { dialedServers, importedClusters, serversForPeers } from "./peered.ts";
import { gatewayBindAddresses, type NamedBindAddress } from "./settings.ts";
import { subsetsOf, type ServiceWithSubsets } from "./subsets.ts";

/** A gateway cluster other than those of local services. */
interface SniRoute extends GatewayCluster {
  /** SNI pattern of its filter chain; `undefined` if only the default chain routes to it. */
  readonly requested: string | undefined;
  readonly scope: string;
  /** Stat prefix, appended to the listener name. */
  readonly label: string;
}

export function* meshGatewayResources(state: MeshGatewayState, receiver: Receiver): SlicedWork<Parts> {
  const context = gatewayContextOf(state, receiver);
  const sniRoutes = [
    ...datacenterRoutes(state, context),
    ...serverRoutes(state),
    ...peeringServerRoutes(state, context),
  ];
  const services = yield* buildParts(state.services, (service) =>
    context.memo.get(`service ${service.name}`, [context, service.resolver, service.instances], () =>
      serviceClusters(service, context),
    ),
  );
  const exported = exportedParts(state, context);
  const dialed = dialedServers(state, context);

  const made = [
    ...sniRoutes.map((sniRoute) => gatewayCluster(sniRoute, context)),
    ...services.flat(),
    ...importedClusters(state, context),
    ...dialed,
  ];
  const filterChains = [
    ...exported.flatMap((service) => service.filterChains),
    ...dialed.map(({ filterChain }) => filterChain),
  ];

  const clusters = [...made.map(({ cluster }) => cluster), ...exported.flatMap(({ cluster }) => cluster)];
  const { limits } = state;
  const limited = (cluster: Message): Message =>
    context.memo.get(`limited ${textOf(cluster)}`, [cluster, limits], () => ({
      ...cluster,
      ...circuitBreakerFields(limits),
    }));

  return {
    cluster: limits === null ? clusters : clusters.map(limited),
    endpoint: [
      ...made.flatMap(({ endpoints }) => endpoints),
      ...exported.flatMap(({ endpoint }) => endpoint),
    ],
    listener: gatewayBindAddresses(state, context.gateway).map((bindAddress) =>
      gatewayListener(bindAddress, { ways: sniRoutes, filterChains }, context),
    ),
    route: exported.flatMap(({ route }) => route),
  };
}

function serviceClusters(
  service: ServiceWithSubsets,
  context: GatewayContext,
): readonly ReturnType<typeof gatewayCluster>[] {
  // Hash policies need to read requests, which a passthrough gateway cannot.
  const balancer = service.resolver?.LoadBalancer ?? null;
  const isByHash = ["ring_hash", "maglev"].includes(balancer?.Policy ?? "");
  const more = loadBalancerFields(isByHash ? null : balancer);
  const timeoutNs = service.resolver?.ConnectTimeout ?? 0;
  return subsetsOf(service, context).map(({ sni, ...instances }) =>
    gatewayCluster({ name: sni.toLowerCase(), ...instances, timeoutNs, more, isRemote: false }, context),
  );
}

function datacenterRoutes(
  { gateways, datacenter, federation }: MeshGatewayState,
  context: GatewayContext,
): readonly SniRoute[] {
  const others = [...gateways]
    .filter(([name, nodes]) => name !== datacenter && nodes?.length !== 0)
    .toSorted(([a], [b]) => (a < b ? -1 : 1));
  return others.flatMap(([name, nodes]) => {
    const sniRoute = (cluster: string): SniRoute => ({
      name: cluster,
      nodes: nodes ?? [],
      isUnknown: nodes === undefined,
      onlyPassing: false,
      isRemote: true,
      requested: `*.${cluster}`,
      scope: "mesh_gateway_remote.",
      label: name,
    });
    const toServices = sniRoute(`${name}.internal.${context.here.trustDomain}`);
    return federation === undefined
      ? [toServices]
      : [toServices, sniRoute(serverName(name, federation.domain))];
  });
}

/** WAN federation: one cluster per local server, plus one for any server. */
function serverRoutes({ datacenter, federation }: MeshGatewayState): readonly SniRoute[] {
  if (federation === undefined) return [];
  const sniRoute = (nodes: readonly CheckServiceNode[], node: string): SniRoute => {
    const name = `${node}${serverName(datacenter, federation.domain)}`;
    return {
      name,
      nodes,
      onlyPassing: false,
      isRemote: false,
      requested: node === "" ? undefined : name,
      scope: "mesh_gateway_local_server.",
      label: datacenter,
    };
  };
  const each = federation.servers.map((server) => sniRoute([server], `${server.Node?.Node ?? ""}.`));
  return [sniRoute(federation.servers, ""), ...each];
}

/** Routes peers' servers to the local ones if the `mesh` entry enables peering through gateways. */
function peeringServerRoutes(state: MeshGatewayState, context: GatewayContext): readonly SniRoute[] {
  const servers = serversForPeers(state, context);
  if (servers === undefined) return [];
  const scope = "mesh_gateway_local_peering_server.";
  return [{ ...servers, requested: servers.name, scope, label: state.datacenter }];
}

const serverName = (datacenter: string, domain: string): string =>
  `server.${datacenter}.${domain.replace(/\.$/u, "")}`;

function gatewayListener(
  { name, ...bindAddress }: NamedBindAddress,
  {
    ways: sniRoutes,
    filterChains,
  }: { readonly ways: readonly SniRoute[]; readonly filterChains: readonly Message[] },
  context: GatewayContext,
): Message {
  const chains = sniRoutes.flatMap(({ requested, name: cluster, scope, label }) => {
    if (requested === undefined) return [];
    const filters = [tcpFilter(context, { scope, label: `${name}.${label}`, cluster })];
    return [{ filterChainMatch: { serverNames: [requested] }, filters }];
  });

  return {
    ...listener(name, { kind: "port", ...bindAddress }, { direction: "UNSPECIFIED", logs: context.logs }),
    listenerFilters: [tlsInspectorFilter],
    filterChains: [
      ...filterChains,
      ...chains,
      {
        filters: [
          sniClusterFilter,
          tcpFilter(context, { scope: "mesh_gateway_local.", label: name, cluster: "" }),
        ],
      },
    ],
  };
}
