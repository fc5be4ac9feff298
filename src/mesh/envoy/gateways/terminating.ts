/**
 * Envoy resources of a terminating gateway. It acts for services without a proxy: presents their certificates, enforces
 * their intentions and forwards the traffic.
 */
import { joinName } from "../../../domain/qualified-name.ts";
import type { SlicedWork } from "../../../lib/async/sliced-work.ts";
import { parseIp } from "../../../lib/ip.ts";
import type { GatewayService } from "../../../wire/structs/operator-state.ts";
import { buildParts } from "../../build-pace.ts";
import { isL7Protocol } from "../../chain/entries.ts";
import type { LinkedServiceState, TerminatingGatewayState } from "../../proxy-state.ts";
import { clientDetails, stripXfccFields, type XfccConsumers } from "../client-details.ts";
import { loadBalancerFields, http2Fields, outlierDetectionFields } from "../clusters/cluster-parts.ts";
import { dnsClusterFields } from "../clusters/dns-clusters.ts";
import { lambdaOf, type Lambda } from "../extensions/lambda.ts";
import { proxyFilter, tcpFilter } from "../filters.ts";
import { jwksClusters } from "../clusters/jwt-clusters.ts";
import { routeNameForFilters, jwtFilters } from "../authorization/jwt.ts";
import { listener } from "../listener.ts";
import { destinationName, exportedSni, serviceLabel, serviceSni } from "../names.ts";
import { normalizationFields } from "../normalization.ts";
import { durationOfNs, socketAddress, extension, type Message, type Parts } from "../proto.ts";
import { hasRateLimits, hasRouteLimits, inboundRoutes, rateLimitFilter } from "../rate-limit.ts";
import {
  connectionRbac,
  matchesOnPath,
  requestRbacByRoute,
  routeRbac,
  type AccessRules,
} from "../authorization/rbac.ts";
import type { Receiver } from "../receiver.ts";
import { hashPolicyFields, routeTable } from "../routes.ts";
import { isHttp2, proxySettings, type ProxySettings } from "../settings.ts";
import { callersOf, incomingTls } from "../tls.ts";
import { gatewayCluster, gatewayContextOf, type GatewayContext } from "./clusters.ts";
import { connectTimeout, gatewayBindAddresses, keepaliveFields, type NamedBindAddress } from "./settings.ts";
import { tlsInspectorFilter } from "./sni-filters.ts";
import { subsetsOf } from "./subsets.ts";

/** One SNI and its upstream cluster. */
interface EgressTarget {
  readonly service: LinkedServiceState;
  readonly sni: string;
  readonly protocol: string;
  readonly cluster: Message;
  readonly endpoints: readonly Message[];
  /** Lambda function that replaces the service. */
  readonly lambda: Lambda | undefined;
  /** Rewrites the Host header to the upstream's host name. */
  readonly renamesHost: boolean;
}

export function* terminatingGatewayResources(
  state: TerminatingGatewayState,
  receiver: Receiver,
): SlicedWork<Parts> {
  const context = gatewayContextOf(state, receiver);
  const { memo } = context;
  const exits = (yield* buildParts(state.services, (service) => egressTargetsOf(service, context)))
    .flat()
    // Keep a stable order, or Envoy would replace the listener.
    .toSorted((a, b) => (a.sni < b.sni ? -1 : 1));
  const forAll = [context, state.service, state.mesh, state.jwtProviders, state.isAllowedByDefault];
  const chains = yield* buildParts(exits, (exit) => {
    const { link, leaf, intentions, inboundPeers, settings, extensions } = exit.service;
    const reasons = [...forAll, link, leaf.Service, intentions, inboundPeers, settings, extensions];
    return memo.get(`chain ${exit.sni}`, reasons, () => chainOf(exit, state, context));
  });
  return {
    cluster: [...exits.map(({ cluster }) => cluster), ...jwksClusters(state.jwtProviders, receiver)],
    endpoint: exits.flatMap(({ endpoints }) => endpoints),
    listener: memo.get("listeners", [...forAll, ...chains], () =>
      gatewayBindAddresses(state, context.gateway).map((bindAddress) =>
        gatewayListener(bindAddress, chains, context),
      ),
    ),
    route: yield* buildParts(exits, (exit) =>
      isL7Protocol(exit.protocol) ? routeOf(exit, state, context) : undefined,
    ),
  };
}

function gatewayListener(
  { name, ...bindAddress }: NamedBindAddress,
  chains: readonly Message[],
  context: GatewayContext,
): Message {
  return {
    ...listener(name, { kind: "port", ...bindAddress }, { direction: "INBOUND", logs: context.logs }),
    listenerFilters: [tlsInspectorFilter],
    // The fallback chain keeps the listener open for health checks even without linked services. It reaches no
    // cluster, since one that arrives before its own chain would have neither mTLS nor intentions.
    filterChains: [
      ...chains,
      {
        filters: [tcpFilter(context, { scope: "terminating_gateway.", label: name, cluster: "" })],
      },
    ],
  };
}

function egressTargetsOf(service: LinkedServiceState, context: GatewayContext): readonly EgressTarget[] {
  const { link, settings, destination, resolver, instances, extensions } = service;
  const reasons = [context, link, settings, destination, resolver, instances, extensions];
  const make = destination === null ? instanceTargets : destinationTargets;
  const exits = context.memo.get(`exits ${joinName(link.Service)}`, reasons, () => make(service, context));
  return exits.map((exit) => ({ ...exit, service }));
}

function settingsOf({ settings, link }: LinkedServiceState, { warn }: GatewayContext): ProxySettings {
  const ofService = (problem: string): void => warn(`service ${joinName(link.Service)}: ${problem}`);
  return proxySettings(settings, ofService);
}

function instanceTargets(service: LinkedServiceState, context: GatewayContext): readonly EgressTarget[] {
  const { link, resolver, instances, extensions } = service;
  const protocol = settingsOf(service, context).Protocol;
  const lambda = lambdaOf(extensions, protocol, context);
  const more = {
    ...loadBalancerFields(resolver?.LoadBalancer ?? null),
    ...(isHttp2(protocol) ? http2Fields : {}),
    ...originTls(link),
  };
  const timeoutNs = resolver?.ConnectTimeout ?? 0;
  return subsetsOf({ name: joinName(link.Service), resolver, instances: instances ?? [] }, context).map(
    ({ sni, ...offer }) => {
      const made = gatewayCluster({ name: sni, ...offer, timeoutNs, isRemote: true, more }, context);
      const cluster = lambda === undefined ? made.cluster : lambda.cluster(made.cluster);
      const endpoints = lambda === undefined && instances !== undefined ? made.endpoints : [];
      return { service, sni, protocol, cluster, endpoints, lambda, renamesHost: lambda === undefined };
    },
  );
}

/** Builds one cluster per address of a `service-defaults` destination, which has no catalog instances. */
function destinationTargets(service: LinkedServiceState, context: GatewayContext): readonly EgressTarget[] {
  const { link, destination } = service;
  const protocol = settingsOf(service, context).Protocol;
  return (destination?.Addresses ?? []).map((address) => {
    const sni = destinationName(joinName(link.Service), address, context.here);
    const endpoints = [{ endpoint: { address: socketAddress(address, destination?.Port ?? 0) } }];
    const isIp = parseIp(address) !== undefined;
    const cluster = {
      name: sni,
      connectTimeout: connectTimeout(context.gateway),
      ...outlierDetectionFields(),
      ...keepaliveFields(context.gateway),
      ...(isIp
        ? { type: "STATIC", loadAssignment: { clusterName: sni, endpoints: [{ lbEndpoints: endpoints }] } }
        : dnsClusterFields(sni, "LOGICAL_DNS", endpoints)),
      ...(isHttp2(protocol) ? http2Fields : {}),
      ...originTls(link),
    };
    return { service, sni, protocol, cluster, endpoints: [], lambda: undefined, renamesHost: false };
  });
}

function chainOf(exit: EgressTarget, state: TerminatingGatewayState, context: GatewayContext): Message {
  const { service, sni, protocol, lambda } = exit;
  const { leaf, intentions, inboundPeers, link } = service;
  const { mesh, jwtProviders } = state;
  const rules = rulesOf(service, state, context);
  const label = serviceLabel(joinName(link.Service), context.here);
  const tokens = isL7Protocol(protocol) ? jwtFilters(intentions, jwtProviders, context.warn) : [];
  const common = { protocol, label, scope: "upstream.", routeName: routeNameForFilters(tokens, sni) };

  const { RateLimits: limits, MaxRequestHeadersKB: maxRequestHeadersKb } = settingsOf(service, context);
  const limiters = hasRateLimits(limits) ? [rateLimitFilter] : [];
  const hasPathRules = intentions.some(matchesOnPath) || hasRouteLimits(limits);
  const filters = isL7Protocol(protocol)
    ? [
        proxyFilter(context, {
          ...common,
          cluster: undefined,
          normalization: normalizationFields(mesh, { hasPathRules }),
          maxRequestHeadersKb,
          httpFilters: [...tokens, requestRbacByRoute, ...limiters, ...(lambda?.httpFilters ?? [])],
          stripsPort: lambda !== undefined,
          ...clientDetails(readersOf(service, state)),
        }),
      ]
    : [connectionRbac(rules), proxyFilter(context, { ...common, cluster: sni })];

  return {
    filterChainMatch: { serverNames: [sni, ...exportedNames(exit, context)] },
    filters,
    transportSocket: incomingTls({ leaf, source: context.source }, mesh?.TLS?.Incoming, {
      protocol: "tcp",
      callers: callersOf(inboundPeers),
    }),
  };
}

const readersOf = (
  { inboundPeers }: LinkedServiceState,
  { mesh }: TerminatingGatewayState,
): XfccConsumers => ({
  service: mesh?.HTTP?.SanitizeXForwardedClientCert !== true,
  intentions: inboundPeers.length > 0,
});

/** Returns the SNIs that peers use for a TCP service, since mesh gateways pass those connections through. */
function exportedNames(
  { service, sni, protocol }: EgressTarget,
  { here }: GatewayContext,
): readonly string[] {
  const { link, inboundPeers } = service;
  const name = joinName(link.Service);
  if (isL7Protocol(protocol) || sni !== serviceSni(name, here)) return [];
  return inboundPeers.map((bundle) => exportedSni(name, bundle.PeerName, here));
}

function rulesOf(
  { intentions, inboundPeers: peers }: LinkedServiceState,
  { isAllowedByDefault }: TerminatingGatewayState,
  { here: { trustDomain } }: GatewayContext,
): AccessRules {
  return { intentions, isAllowedByDefault, trustDomain, peers };
}

function routeOf(
  { sni, service, renamesHost }: EgressTarget,
  state: TerminatingGatewayState,
  context: GatewayContext,
): Message {
  const { resolver } = service;
  const timeout = resolver?.RequestTimeout ?? 0;
  const route = {
    cluster: sni,
    ...hashPolicyFields(resolver?.LoadBalancer ?? null),
    ...(renamesHost && !service.keepsHost ? { autoHostRewrite: true } : {}),
    ...(timeout > 0 ? { timeout: durationOfNs(timeout) } : {}),
  };
  const rules = rulesOf(service, state, context);
  const members = {
    ...stripXfccFields(readersOf(service, state)),
    typedPerFilterConfig: routeRbac(rules, state.jwtProviders),
  };
  const routes = inboundRoutes(route, settingsOf(service, context).RateLimits);
  const tokens = jwtFilters(service.intentions, state.jwtProviders, context.warn);
  return routeTable(routeNameForFilters(tokens, sni), [{ name: sni, domains: ["*"], routes, ...members }]);
}

/**
 * Configures TLS origination to an external service, with certificate files on the gateway's host. Returns no fields,
 * meaning plaintext, if the entry has no `CAFile`.
 */
function originTls({ CAFile: ca, CertFile: certificate, KeyFile: key, SNI: sni }: GatewayService): Message {
  if (ca === "") return {};
  const isIp = parseIp(sni) !== undefined;
  const names = [{ sanType: isIp ? "IP_ADDRESS" : "DNS", matcher: { exact: sni } }];
  const pair = { certificateChain: { filename: certificate }, privateKey: { filename: key } };
  const tlsContext = {
    commonTlsContext: {
      tlsParams: {},
      ...(certificate === "" || key === "" ? {} : { tlsCertificates: [pair] }),
      validationContext: {
        trustedCa: { filename: ca },
        ...(sni === "" ? {} : { matchTypedSubjectAltNames: names }),
      },
    },
    ...(sni === "" ? {} : { sni }),
  };
  const type = "envoy.extensions.transport_sockets.tls.v3.UpstreamTlsContext";
  return { transportSocket: extension("tls", type, tlsContext) };
}
