/** Listener, clusters and endpoints of one upstream. */
import type { UpstreamState } from "../proxy-state.ts";
import { chainClusters, chainEndpoints } from "./clusters/chain-clusters.ts";
import {
  edsFields,
  http2Fields,
  circuitBreakerFields,
  outlierDetectionFields,
} from "./clusters/cluster-parts.ts";
import { loadAssignment } from "./endpoints.ts";
import { proxyFilter } from "./filters.ts";
import type { ProxyContext } from "./context.ts";
import { balance, listener, type BindAddress } from "./listener.ts";
import { durationOfMs, type Message } from "./proto.ts";
import { isHttp2 } from "./settings.ts";
import type { OutgoingTls } from "./tls.ts";
import type { UpstreamPlan } from "./upstream-plan.ts";

export function upstreamListener(
  plan: UpstreamPlan,
  bindAddress: BindAddress,
  context: ProxyContext,
): Message {
  return {
    ...listener(plan.id, bindAddress, { direction: "OUTBOUND", logs: context.logs }),
    ...balance(plan.settings.BalanceOutboundConnections),
    filterChains: [{ filters: [upstreamFilter(plan, context)] }],
  };
}

/** `shown` overrides the stat prefix. */
export function upstreamFilter(
  { protocol, label, scope, id, cluster, lambda }: UpstreamPlan,
  context: ProxyContext,
  shown: { readonly scope?: string; readonly label?: string } = {},
): Message {
  return proxyFilter(context, {
    protocol,
    label,
    scope,
    ...shown,
    routeName: id,
    cluster,
    ...(lambda === undefined ? {} : { httpFilters: lambda.httpFilters, stripsPort: true }),
  });
}

export function upstreamClusters(
  plan: UpstreamPlan,
  context: ProxyContext,
  tls: OutgoingTls,
): readonly Message[] {
  const { chain, settings, protocol, peerTargets: peerWays, upstream } = plan;
  if (!plan.isReachable) return [];
  const clusters =
    chain === undefined
      ? [queryCluster(plan, context, tls)]
      : chainClusters(chain, {
          context,
          settings,
          protocol,
          tls,
          peerTargets: peerWays,
          mayEjectAll: upstream.DestinationPeer !== "",
        });
  if (plan.lambda !== undefined) return clusters.map(plan.lambda.cluster);
  if (plan.ownCluster === undefined) return clusters;
  const { transport_socket: _, ...rest } = plan.ownCluster;
  return [{ ...rest, transportSocket: clusters[0]?.["transportSocket"] }];
}

export function upstreamEndpoints(
  plan: UpstreamPlan,
  ends: Pick<UpstreamState, "instances" | "gateways">,
  context: ProxyContext,
): readonly Message[] {
  const { chain } = plan;
  if (plan.lambda !== undefined) return [];
  if (chain !== undefined) {
    const found = chainEndpoints(chain, ends, context);
    return plan.ownCluster === undefined
      ? found
      : found.map((one) => ({ ...one, clusterName: plan.cluster }));
  }
  const nodes = ends.instances.get("");
  if (nodes === undefined || plan.cluster === undefined) return [];
  return [loadAssignment(plan.cluster, { nodes, onlyPassing: false }, context)];
}

/** Builds the cluster of a prepared query, whose instances may belong to several services. */
function queryCluster(
  { settings, protocol, expectedIdentity, cluster = "" }: UpstreamPlan,
  context: ProxyContext,
  tls: OutgoingTls,
): Message {
  return {
    name: cluster,
    ...edsFields(context.source),
    connectTimeout: durationOfMs(settings.ConnectTimeoutMs > 0 ? settings.ConnectTimeoutMs : 5_000),
    ...circuitBreakerFields(settings.Limits),
    ...outlierDetectionFields(settings.PassiveHealthCheck),
    ...(isHttp2(protocol) ? http2Fields : {}),
    ...(expectedIdentity === undefined
      ? {}
      : { transportSocket: tls(expectedIdentity.sni, expectedIdentity.uris, expectedIdentity.peer) }),
  };
}
