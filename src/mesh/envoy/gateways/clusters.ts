/** Gateway clusters, which use DNS discovery if instances have host names. */
import type { CommonState } from "../../proxy-state.ts";
import { edsFields, outlierDetectionFields } from "../clusters/cluster-parts.ts";
import { hasDrain, isHealthy, loadAssignment, type Instances } from "../endpoints.ts";
import { proxyContextOf, type ProxyContext } from "../context.ts";
import { hostnameClusterFields, hostnameInstances } from "../clusters/dns-clusters.ts";
import type { Message } from "../proto.ts";
import type { Receiver } from "../receiver.ts";
import { connectTimeout, gatewaySettings, keepaliveFields, type GatewaySettings } from "./settings.ts";

/** Context for building a gateway's clusters. */
export interface GatewayContext extends ProxyContext {
  readonly gateway: GatewaySettings;
}

export function gatewayContextOf(state: CommonState, receiver: Receiver): GatewayContext {
  const context = proxyContextOf(state, receiver);
  return receiver.memo.get("gateway", [context], () => ({
    ...context,
    gateway: gatewaySettings(state.proxy.Config, receiver.warn),
  }));
}

export interface GatewayCluster extends Instances {
  readonly name: string;
  /** Connect timeout from config entries; 0 uses the gateway's setting. */
  readonly timeoutNs?: number;
  /** Remote cluster: applies the TCP keepalive settings. */
  readonly isRemote: boolean;
  /** The instances are not known, so the cluster gets no load assignment. */
  readonly isUnknown?: boolean;
  /** Extra cluster fields, such as TLS. */
  readonly more?: Message;
}

/** Builds a cluster, and its load assignment if it uses EDS. */
export function gatewayCluster(
  { name, timeoutNs, isRemote, isUnknown = false, more = {}, ...instances }: GatewayCluster,
  context: GatewayContext,
): { readonly cluster: Message; readonly endpoints: readonly Message[] } {
  const from = { datacenter: context.here.datacenter, warn: context.warn };
  const { nodes, onlyPassing } = instances;
  const hasHealthy = nodes.some((node) => isHealthy(node, onlyPassing));
  // A logical DNS cluster cannot be empty, so the cluster uses EDS while all host names are omitted.
  const named = hostnameInstances(nodes, from.datacenter).filter((node) =>
    hasHealthy ? isHealthy(node, onlyPassing) : !hasDrain(node),
  );

  const type = context.gateway.DnsDiscoveryType === "strict_dns" ? "STRICT_DNS" : "LOGICAL_DNS";
  // Keep Envoy's panic mode: a gateway has no alternative to unhealthy endpoints.
  const { commonLbConfig: _, ...eds } = edsFields(context.source);
  const cluster = {
    name,
    connectTimeout: connectTimeout(context.gateway, timeoutNs),
    ...outlierDetectionFields(),
    ...(isRemote ? keepaliveFields(context.gateway) : {}),
    ...(named.length === 0
      ? eds
      : hostnameClusterFields(name, { ...instances, nodes: named }, { ...from, type })),
    ...more,
  };

  if (named.length > 0 || isUnknown) return { cluster, endpoints: [] };
  const isRingHash = more["lbPolicy"] === "RING_HASH";
  return {
    cluster,
    endpoints: [loadAssignment(name, { ...instances, hasPanicMode: true, isRingHash }, context)],
  };
}
