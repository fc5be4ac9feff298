/** Envoy resources of a sidecar proxy. */
import type { SlicedWork } from "../../lib/async/sliced-work.ts";
import { buildParts } from "../build-pace.ts";
import type { SidecarState, UpstreamState } from "../proxy-state.ts";
import { upstreamService } from "../service-names.ts";
import { exposedPaths } from "./exposed-paths.ts";
import { applyExtensions } from "./extensions/apply.ts";
import { jwksClusters } from "./clusters/jwt-clusters.ts";
import { proxyContextOf, type ProxyContext } from "./context.ts";
import { downSplits, withLiveSplits } from "./live-splits.ts";
import { ownAppCluster } from "./clusters/local-clusters.ts";
import { forDestinationPort, inboundParts, tlsToPort } from "./named-ports.ts";
import { upstreamId } from "./names.ts";
import type { Parts } from "./proto.ts";
import type { Receiver } from "./receiver.ts";
import { chainHost, routeTable } from "./routes.ts";
import { outgoingTls, type OutgoingTls } from "./tls.ts";
import { transparentParts } from "./transparent/outbound-listener.ts";
import { planOf, planDependencies, type UpstreamPlan } from "./upstream-plan.ts";
import { upstreamClusters, upstreamEndpoints, upstreamListener } from "./upstreams.ts";
import { textOf } from "./escape-hatch.ts";

const nothing: Parts = { cluster: [], endpoint: [], listener: [], route: [] };

export function* sidecarResources(given: SidecarState, receiver: Receiver): SlicedWork<Parts> {
  const context = proxyContextOf(given, receiver);
  const state = {
    ...given,
    upstreams: given.upstreams.map((upstream) => forDestinationPort(upstream, context)),
  };

  const { memo } = context;
  const { service, proxy, leaf, mesh, jwtProviders } = state;
  const shown = [context, service, leaf.Service, mesh];
  const tls = memo.get("tls", shown, () =>
    outgoingTls({ leaf, source: context.source }, mesh?.TLS?.Outgoing),
  );

  const upstreamResources = yield* buildParts(state.upstreams, (upstream) =>
    upstreamResourcesOf(upstream, context, tls),
  );
  const plans = upstreamResources.map(({ plan }) => plan);
  // A chain may target the same cluster as a peer upstream. Sort peer upstreams last, so that their settings win.
  const ranked = [...upstreamResources.entries()].toSorted(([, a], [, b]) => rankOf(a) - rankOf(b));
  const endpoints = yield* buildParts(ranked, ([at, { plan }]) => {
    const upstream = state.upstreams[at];
    return upstream && upstreamEndpoints(plan, upstream, context);
  });
  const transparent =
    proxy.Mode === "transparent" ? transparentParts(state, plans, { context, tls }) : nothing;

  const rules = [state.intentions, state.inboundPeers, jwtProviders, state.isAllowedByDefault];
  const checks = [state.advertiseAddress, ...state.exposedChecks];
  const exposed = memo.get("exposed", [context, service, ...checks], () => exposedPaths(state, context));
  const open = memo.get("public", [...shown, ...rules], () => inboundParts(state, context));

  const parts = {
    cluster: [
      memo.get("app", [context], () => ownAppCluster(context, proxy)),
      ...open.cluster,
      ...ranked.flatMap(([, { cluster }]) => cluster),
      ...transparent.cluster,
      ...memo.get("keys", [context, jwtProviders], () => jwksClusters(jwtProviders, context)),
      ...exposed.cluster,
    ],
    endpoint: [...endpoints.flat(), ...transparent.endpoint],
    listener: [
      ...open.listener,
      ...upstreamResources.flatMap(({ listener }) => listener),
      ...transparent.listener,
      ...exposed.listener,
    ],
    route: [...open.route, ...upstreamResources.flatMap(({ route }) => route), ...transparent.route],
  };

  const extensions = proxy.EnvoyExtensions ?? [];
  if (extensions.length === 0) return parts;
  return memo.get("extended", [context, ...Object.values(parts).flat()], () =>
    applyExtensions(parts, extensions, {
      protocol: context.settings.Protocol,
      receiver,
      namespace: leaf.Namespace,
      // Service names in extensions refer to the local cluster only.
      upstreams: upstreamResources
        .filter(({ plan }) => plan.upstream.DestinationPeer === "")
        .map(({ plan, cluster }) => ({
          service: upstreamService(plan.upstream),
          id: plan.id,
          clusters: cluster.map((one) => textOf(one)),
        })),
    }),
  );
}

/** An upstream's resources, except its endpoints. */
interface UpstreamResources extends Omit<Parts, "endpoint"> {
  readonly plan: UpstreamPlan;
}

const rankOf = ({ plan }: UpstreamResources): number => (plan.upstream.DestinationPeer === "" ? 0 : 1);

function upstreamResourcesOf(
  upstream: UpstreamState,
  context: ProxyContext,
  tls: OutgoingTls,
): UpstreamResources {
  const name = `upstream ${upstreamId(upstream.upstream)}`;
  const fixed = context.memo.get(name, [context, tls, ...planDependencies(upstream)], () => {
    const plan = planOf(upstream, context);
    const { bindAddress, ownListener, isReachable } = plan;
    const generatedListener =
      bindAddress === undefined || !isReachable ? undefined : upstreamListener(plan, bindAddress, context);
    return {
      plan,
      cluster: upstreamClusters(plan, context, tlsToPort(tls, plan.upstream.DestinationPort)),
      listener: [ownListener ?? generatedListener].filter((one) => one !== undefined),
    };
  });
  const { id, chain, cluster, isReachable } = fixed.plan;
  if (cluster !== undefined || !isReachable || chain === undefined) return { ...fixed, route: [] };
  const route = context.memo.get(`routes of ${name}`, [fixed, ...downSplits(chain, upstream)], () => [
    routeTable(id, [chainHost(withLiveSplits(chain, upstream), id, ["*"])]),
  ]);
  return { ...fixed, route };
}
