/** External destinations, reached through terminating gateways that enforce intentions. */
import { isL7Protocol } from "../../chain/entries.ts";
import type { DestinationState } from "../../proxy-state.ts";
import { edsFields, outlierDetectionFields } from "../clusters/cluster-parts.ts";
import { loadAssignment } from "../endpoints.ts";
import { proxyFilter, tcpFilter } from "../filters.ts";
import type { ProxyContext } from "../context.ts";
import { destinationName, serviceUri } from "../names.ts";
import type { Message } from "../proto.ts";
import { routeTable } from "../routes.ts";
import type { OutgoingTls } from "../tls.ts";
import type { DestinationFilterChain } from "./chains.ts";

interface DestinationAddress {
  readonly address: string;
  readonly port: number;
  readonly service: string;
  readonly protocol: string;
  readonly cluster: string;
  readonly gateways: DestinationState["gateways"];
}

export interface DestinationParts {
  readonly cluster: readonly Message[];
  readonly endpoint: readonly Message[];
  readonly route: readonly Message[];
  readonly chains: readonly DestinationFilterChain[];
}

export function destinationParts(
  destinations: readonly DestinationState[],
  context: ProxyContext,
  tls: OutgoingTls,
): DestinationParts {
  const targets = destinations.flatMap((one) => destinationAddressesOf(one, context));
  const withRequests = targets.filter((target) => isL7Protocol(target.protocol));
  const tables = [...new Set(withRequests.map((target) => target.port))].map((port) => {
    const some = withRequests.filter((target) => target.port === port);
    return { port, some, name: destinationName("~http", String(port), context.here) };
  });

  return {
    cluster: targets.map((target) => destinationCluster(target, context, tls)),
    endpoint: targets.flatMap(({ cluster, gateways: nodes }) =>
      nodes === undefined ? [] : [loadAssignment(cluster, { nodes, onlyPassing: false }, context)],
    ),
    route: tables.map(({ name, some }) => routeTable(name, some.map(destinationHost))),
    chains: [
      ...targets
        .filter((target) => !isL7Protocol(target.protocol))
        .map((target) => destinationChain(target, context)),
      // HTTP destinations on one port are routed by Host header.
      ...tables.map(({ name, port, some }) => ({
        match: { addresses: [], port },
        filter: proxyFilter(context, {
          protocol: some[0]?.protocol ?? "http",
          label: name,
          scope: "upstream.",
          routeName: name,
          cluster: undefined,
        }),
      })),
    ],
  };
}

function destinationAddressesOf(
  { defaults, gateways }: DestinationState,
  { here }: ProxyContext,
): readonly DestinationAddress[] {
  const { Name: service, Protocol: protocol, Destination: destination } = defaults;
  return (destination?.Addresses ?? []).map((address) => ({
    address,
    port: destination?.Port ?? 0,
    service,
    protocol,
    cluster: destinationName(service, address, here),
    gateways,
  }));
}

function destinationCluster(
  { cluster, service }: DestinationAddress,
  { source, here }: ProxyContext,
  tls: OutgoingTls,
): Message {
  return {
    name: cluster,
    altStatName: cluster,
    ...edsFields(source),
    connectTimeout: "5s",
    ...outlierDetectionFields(),
    // The gateway routes on this SNI and presents the destination service's certificate.
    transportSocket: tls(cluster, [serviceUri(service, here)]),
  };
}

function destinationHost({ cluster, address, port }: DestinationAddress): Message {
  const routes = [{ match: { prefix: "/" }, route: { cluster } }];
  return { name: cluster, domains: [address, `${address}:${port}`], routes };
}

function destinationChain(
  { cluster, address, port }: DestinationAddress,
  context: ProxyContext,
): DestinationFilterChain {
  return {
    match: { addresses: [address], port },
    filter: tcpFilter(context, { label: cluster, scope: "upstream.", cluster }),
  };
}
