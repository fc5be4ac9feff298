/** Envoy resources of an ingress gateway: accepts external traffic and reaches services like a sidecar. */
import { namespacePart } from "../../../domain/qualified-name.ts";
import { isL7Protocol } from "../../chain/entries.ts";
import type { IngressGatewayState, IngressServiceState, UpstreamState } from "../../proxy-state.ts";
import type {
  IngressGateway,
  IngressListener,
  IngressService,
} from "../../../wire/structs/config/gateways.ts";
import { upstreamService } from "../../service-names.ts";
import { proxyFilter } from "../filters.ts";
import { proxyContextOf, type ProxyContext } from "../context.ts";
import { listener } from "../listener.ts";
import type { Message, Parts } from "../proto.ts";
import type { Receiver } from "../receiver.ts";
import { withLiveSplits } from "../live-splits.ts";
import { chainHost, headerModifierFields, routeTable } from "../routes.ts";
import { outgoingTls } from "../tls.ts";
import { planOf, type UpstreamPlan } from "../upstream-plan.ts";
import { upstreamClusters, upstreamEndpoints, upstreamFilter } from "../upstreams.ts";
import { domainsAt } from "./domains.ts";
import { ingressServiceTls, ingressListenerTls } from "./downstream-tls.ts";
import { tlsInspectorFilter } from "./sni-filters.ts";
import { gatewayBindAddresses, gatewaySettings } from "./settings.ts";

interface IngressUpstream {
  readonly service: IngressService;
  readonly plan: UpstreamPlan;
  readonly ends: UpstreamState;
  /** Name of its route configuration; a service with its own certificate gets a separate one. */
  readonly table: string;
}

interface OpenPort {
  readonly port: IngressListener;
  readonly ingressUpstreams: readonly IngressUpstream[];
}

export function ingressGatewayResources(state: IngressGatewayState, receiver: Receiver): Parts {
  const context = proxyContextOf(state, receiver);
  const tls = outgoingTls({ leaf: state.leaf, source: context.source }, state.mesh?.TLS?.Outgoing);
  const ports = state.listeners.map(({ listener: port, services }) => ({
    port,
    ingressUpstreams: services.map((service) =>
      ingressUpstreamOf(service, { port, context, defaults: state.entry?.Defaults ?? null }),
    ),
  }));
  // A service may be on several listeners; the first defines its clusters.
  const byId = new Map(
    ports
      .flatMap(({ ingressUpstreams }) => ingressUpstreams)
      .toReversed()
      .map((one) => [one.plan.id, one]),
  );
  const once = [...byId.values()].toReversed();
  const bindAddresses = gatewayBindAddresses(state, gatewaySettings(state.proxy.Config, receiver.warn));
  return {
    cluster: once.flatMap(({ plan }) => upstreamClusters(plan, context, tls)),
    endpoint: once.flatMap(({ plan, ends }) => upstreamEndpoints(plan, ends, context)),
    listener: bindAddresses.flatMap(({ address }) =>
      ports.flatMap((open) => portListener(open, { address, state, context })),
    ),
    route: ports.flatMap(({ port, ingressUpstreams }) =>
      isL7Protocol(port.Protocol) ? tablesOf(port, ingressUpstreams) : [],
    ),
  };
}

interface IngressUpstreamInputs {
  readonly port: IngressListener;
  readonly context: ProxyContext;
  readonly defaults: IngressGateway["Defaults"];
}

function ingressUpstreamOf(
  { service, upstream }: IngressServiceState,
  { port, context, defaults }: IngressUpstreamInputs,
): IngressUpstream {
  const plan = planOf(upstream, context);
  const limit = (name: "MaxConnections" | "MaxPendingRequests" | "MaxConcurrentRequests"): number | null =>
    service[name] || (defaults?.[name] ?? 0) || null;
  const serviceCheck = service.PassiveHealthCheck;
  const check = defaults?.PassiveHealthCheck ?? serviceCheck;
  const Limits = {
    MaxConnections: limit("MaxConnections"),
    MaxPendingRequests: limit("MaxPendingRequests"),
    MaxConcurrentRequests: limit("MaxConcurrentRequests"),
    PassiveHealthCheck: null,
  };
  const isLimited = Object.values(Limits).some((one) => one !== null);
  const PassiveHealthCheck =
    check === null
      ? null
      : {
          Interval: serviceCheck?.Interval || check.Interval,
          MaxFailures: serviceCheck?.MaxFailures || check.MaxFailures,
          // 0 means unset here.
          EnforcingConsecutive5xx:
            serviceCheck?.EnforcingConsecutive5xx || check.EnforcingConsecutive5xx || null,
          MaxEjectionPercent: serviceCheck?.MaxEjectionPercent ?? check.MaxEjectionPercent,
          BaseEjectionTime: serviceCheck?.BaseEjectionTime ?? check.BaseEjectionTime,
          Consecutive5xx:
            serviceCheck?.Consecutive5xx ?? (serviceCheck?.MaxFailures ? null : check.Consecutive5xx),
          ConsecutiveGatewayFailure:
            serviceCheck?.ConsecutiveGatewayFailure ?? check.ConsecutiveGatewayFailure,
          EnforcingConsecutiveGatewayFailure:
            serviceCheck?.EnforcingConsecutiveGatewayFailure ?? check.EnforcingConsecutiveGatewayFailure,
        };
  return {
    service,
    ends: upstream,
    plan: { ...plan, settings: { ...plan.settings, Limits: isLimited ? Limits : null, PassiveHealthCheck } },
    table: hasOwnCertificate(service) ? `${port.Port}_${service.Name}` : String(port.Port),
  };
}

const hasOwnCertificate = ({ TLS }: IngressService): boolean => (TLS?.SDS?.CertResource ?? "") !== "";

function portListener(
  { port, ingressUpstreams }: OpenPort,
  {
    address,
    state,
    context,
  }: { readonly address: string; readonly state: IngressGatewayState; readonly context: ProxyContext },
): readonly Message[] {
  const [first] = ingressUpstreams;
  if (first === undefined) return [];
  const bind = { kind: "port", address, port: port.Port } as const;
  const about = { direction: "OUTBOUND", logs: context.logs } as const;
  const common = ingressListenerTls({ ...state, source: context.source }, port);
  if (!isL7Protocol(port.Protocol)) {
    if (!first.plan.isReachable) return [];
    const filters = [upstreamFilter(first.plan, context)];
    return [{ ...listener(first.plan.id, bind, about), filterChains: [{ filters, ...common }] }];
  }
  const filter = (table: string): Message =>
    proxyFilter(context, {
      protocol: port.Protocol,
      label: table,
      scope: "ingress_upstream_",
      routeName: table,
      cluster: undefined,
    });
  const special = ingressUpstreams.filter(({ service }) => hasOwnCertificate(service));
  const chains = special.map(({ service, table }) => ({
    filterChainMatch: { serverNames: service.Hosts ?? [] },
    filters: [filter(table)],
    ...ingressServiceTls(state, port, service),
  }));
  const rest =
    special.length < ingressUpstreams.length ? [{ filters: [filter(String(port.Port))], ...common }] : [];
  return [
    {
      ...listener(port.Protocol, bind, about),
      ...(chains.length > 0 ? { listenerFilters: [tlsInspectorFilter] } : {}),
      filterChains: [...chains, ...rest],
    },
  ];
}

function tablesOf(port: IngressListener, ingressUpstreams: readonly IngressUpstream[]): readonly Message[] {
  const tables = new Map<string, Message[]>();
  for (const { service, plan, ends, table } of ingressUpstreams) {
    const { chain } = plan;
    if (chain === undefined) continue;
    const host = {
      ...chainHost(withLiveSplits(chain, ends), plan.id, domainsOf(service, plan, port)),
      ...headerModifierFields(service),
    };
    tables.set(table, [...(tables.get(table) ?? []), host]);
  }
  return [...tables].map(([name, hosts]) => routeTable(name, hosts));
}

function domainsOf(
  { Hosts: hosts }: IngressService,
  { upstream }: UpstreamPlan,
  port: IngressListener,
): readonly string[] {
  const namespace = namespacePart(upstreamService(upstream));
  const isNamed = hosts !== null && hosts.length > 0;
  return domainsAt(
    isNamed ? hosts : [`${upstream.DestinationName}.ingress.${namespace && `${namespace}.`}*`],
    port.Port,
  );
}
