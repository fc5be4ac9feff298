/**
 * Named ports in the mesh. A sidecar has one public listener, so the caller names the port in the TLS handshake, as an
 * ALPN protocol. The SNI stays the service's, which lets mesh gateways pass the connection on unchanged.
 *
 * Each port gets a copy of the public listener's filter chain, so intentions and extensions apply to all of them.
 */
import type { CheckServiceNode } from "../../wire/structs/catalog.ts";
import type { SidecarState, UpstreamState } from "../proxy-state.ts";
import type { ProxyContext } from "./context.ts";
import { memberOf, messagesIn } from "./escape-hatch.ts";
import { originalDestination, tlsInspector } from "./listener.ts";
import { appCluster } from "./clusters/local-clusters.ts";
import { localCluster, publicRoutes, upstreamId } from "./names.ts";
import type { Message, Parts } from "./proto.ts";
import { publicParts } from "./public-listener.ts";
import type { OutgoingTls } from "./tls.ts";

/** Offered after the port's own protocol. Envoy takes the first that matches, so this one catches unknown names. */
const anyPort = "consul-port";

/** Escapes the name, since Envoy splits protocols at commas. */
const escaped = (name: string): string => encodeURIComponent(name.toWellFormed());
const protocolOf = (name: string): string => `${anyPort}/${escaped(name)}`;

/** Gives an upstream with a `DestinationPort` its own clusters, of the instances that have this port. */
export function forDestinationPort(state: UpstreamState, { memo }: ProxyContext): UpstreamState {
  const { upstream, chain } = state;
  const { DestinationPort: port } = upstream;
  if (port === "" || chain === undefined) return state;
  const id = upstreamId(upstream);
  const hasPort = ({ Service }: CheckServiceNode): boolean =>
    Service?.Proxy.LocalServicePorts?.some(({ Name }) => Name === port) === true;
  const instances = [...state.instances].map(
    ([target, all]) =>
      [target, memo.get(`instances of ${id} ${target}`, [all], () => all?.filter(hasPort))] as const,
  );
  const prefixes = ["port", escaped(port), chain.CustomizationHash].filter((part) => part !== "");
  return {
    ...state,
    chain: memo.get(`chain of ${id}`, [chain], () => ({ ...chain, CustomizationHash: prefixes.join("~") })),
    instances: new Map(instances),
  };
}

/** Makes the sockets of `tls` ask for a port; "" is the default port. */
export function tlsToPort(tls: OutgoingTls, port: string): OutgoingTls {
  if (port === "") return tls;
  return (...target) => {
    const socket = tls(...target);
    const tlsContext = memberOf(socket, "typedConfig") as Message;
    const common = memberOf(tlsContext, "commonTlsContext") as Message;
    const commonTlsContext = { ...common, alpnProtocols: [protocolOf(port), anyPort] };
    return { ...socket, typedConfig: { ...tlsContext, commonTlsContext } };
  };
}

/** Builds the public listener and its routes, and the clusters of the service's named ports. */
export function inboundParts(state: SidecarState, context: ProxyContext): Omit<Parts, "endpoint"> {
  const defaultParts = { ...publicParts(state, context), cluster: [] };
  const [listener] = defaultParts.listener;
  const ports = state.proxy.LocalServicePorts ?? [];
  if (ports.length === 0 || listener === undefined) return defaultParts;
  if (context.settings.PublicListener !== "") {
    context.warn("envoy_public_listener_json decides where connections go, also those to a named port");
    return defaultParts;
  }

  const targets = [
    ...ports.map(({ Name, Port }) => ({
      suffix: `~port~${escaped(Name)}`,
      port: Port,
      protocol: protocolOf(Name),
    })),
    { suffix: "~unknown_port", port: 0, protocol: anyPort },
  ];
  const copies = targets.map((target) => portParts(state, context, target));

  const chains = messagesIn(listener, "filterChains");
  const isPermissive = chains.length > 1;
  // Envoy rejects a listener with two chains of one match, and port numbers may repeat.
  const all = [...chains, ...copies.flatMap((copy) => copy.chains)];
  const matches = all.map((chain) => JSON.stringify(chain["filterChainMatch"] ?? null));
  const filterChains = all.filter((_, at) => matches.indexOf(matches[at] ?? "") === at);
  const listenerFilters = isPermissive ? [originalDestination, inspectorOf(listener)] : [tlsInspector];

  return {
    listener: [{ ...listener, filterChains, listenerFilters }],
    route: [...defaultParts.route, ...copies.flatMap(({ route }) => route)],
    cluster: copies.map(({ cluster }) => cluster),
  };
}

interface PortTarget {
  /** Appended to the names of the cluster and the routes. */
  readonly suffix: string;
  /** 0 yields a cluster without endpoints. */
  readonly port: number;
  readonly protocol: string;
}

function portParts(
  state: SidecarState,
  context: ProxyContext,
  { suffix, port, protocol }: PortTarget,
): { readonly chains: readonly Message[]; readonly route: Parts["route"]; readonly cluster: Message } {
  const name = localCluster + suffix;
  const proxy = { ...state.proxy, LocalServicePort: port };
  const { listener, route } = publicParts({ ...state, proxy }, context, {
    cluster: name,
    routes: publicRoutes + suffix,
  });
  const [secure, ...plaintext] = listener.flatMap((one) => messagesIn(one, "filterChains"));
  const cluster = appCluster(context, proxy, { name, port, protocol: context.settings.Protocol });
  return {
    chains: [{ ...secure, filterChainMatch: { applicationProtocols: [protocol] } }, ...plaintext],
    route,
    cluster: port === 0 ? { ...cluster, loadAssignment: { clusterName: name } } : cluster,
  };
}

/** Inspects only connections to the listener's own port: a plaintext client may wait for the server to speak first. */
function inspectorOf(listener: Message): Message {
  const { socketAddress } = listener["address"] as { readonly socketAddress: { readonly portValue: number } };
  const { portValue: start } = socketAddress;
  return {
    ...tlsInspector,
    filterDisabled: { notMatch: { destinationPortRange: { start, end: start + 1 } } },
  };
}
