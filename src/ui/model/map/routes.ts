/** Reads from config entries where gateways and routing send requests, without compiling a chain per service. */
import * as wireChain from "../../../wire/structs/config/chain.ts";
import * as wireGateways from "../../../wire/structs/config/gateways.ts";
import * as wireGatewayRoutes from "../../../wire/structs/config/gateway-routes.ts";
import { listOf, objectOf, text, type Read } from "../../../client/json/reader.ts";
import { pickOf } from "../../../client/json/derive.ts";

/** A service of this datacenter, or of the named peer or datacenter. */
export interface ServiceTarget {
  readonly name: string;
  readonly peer: string;
  readonly datacenter: string;
}

export const localTarget = (name: string): ServiceTarget => ({ name, peer: "", datacenter: "" });

const named = listOf(objectOf({ Name: text }));

/** The members of routing and gateway entries that name services. Those of other kinds are empty. */
const toMembers = objectOf({
  Kind: text,
  Name: text,
  Routes: listOf(pickOf(wireChain.ServiceRoute, { Destination: { Service: true, ServiceSubset: true } })),
  Splits: listOf(pickOf(wireChain.ServiceSplit, { Service: true, ServiceSubset: true })),
  Redirect: pickOf(wireChain.ServiceResolverRedirect, { Service: true, Peer: true, Datacenter: true }),
  Listeners: listOf(pickOf(wireGateways.IngressListener, { Services: named })),
  Parents: named,
  Rules: listOf(pickOf(wireGatewayRoutes.HTTPRouteRule, { Services: named })),
  Services: named,
});
export type RoutingEntry = Read<typeof toMembers>;

const kinds = /^(?:service-(?:router|splitter|resolver)|ingress-gateway|(?:http|tcp)-route)$/u;
const toKind = objectOf({ Kind: text });

/** Decodes the routing and gateway entries of a list of all entries. */
export function toRoutingEntries(value: unknown): readonly RoutingEntry[] {
  return listOf((entry) => (kinds.test(toKind(entry).Kind) ? [toMembers(entry)] : []))(value).flat();
}

/** Lists the services behind ingress and API gateways. A wildcard names none. */
export function gatewayUpstreams(
  entries: readonly RoutingEntry[],
): readonly (readonly [gateway: string, service: string])[] {
  return entries.flatMap((entry) => {
    const gateways = entry.Kind === "ingress-gateway" ? [entry] : entry.Parents;
    const services = [entry, ...entry.Listeners, ...entry.Rules]
      .flatMap(({ Services }) => Services)
      .filter(({ Name }) => Name !== "*");
    return gateways.flatMap((gateway) => services.map(({ Name }) => [gateway.Name, Name] as const));
  });
}

/** Returns a function that follows routers, splitters and redirects to an upstream's targets. It omits failover. */
export function targetResolver(
  entries: readonly RoutingEntry[],
): (upstream: ServiceTarget) => readonly ServiceTarget[] {
  const known = new Map(entries.map((entry) => [`${entry.Kind} ${entry.Name}`, entry]));

  // Servers reject cycles, but `path` keeps one from recursing forever.
  const redirected = (target: ServiceTarget, path: readonly string[]): ServiceTarget => {
    const {
      Service = "",
      Peer: peer = "",
      Datacenter = "",
    } = known.get(`service-resolver ${target.name}`)?.Redirect ?? {};
    const next = { name: Service || target.name, peer, datacenter: Datacenter || target.datacenter };
    return peer !== "" || [...path, target.name].includes(next.name)
      ? next
      : redirected(next, [...path, target.name]);
  };

  const split = (
    target: ServiceTarget,
    subset: string,
    path: readonly string[],
  ): readonly ServiceTarget[] => {
    const splits =
      subset === "" && !path.includes(target.name)
        ? known.get(`service-splitter ${target.name}`)?.Splits
        : undefined;
    return (
      splits?.flatMap(({ Service, ServiceSubset }) =>
        split({ ...target, name: Service || target.name }, ServiceSubset, [...path, target.name]),
      ) ?? [redirected(target, [])]
    );
  };

  return (upstream) => {
    if (upstream.peer !== "") return [upstream];
    const routes = known.get(`service-router ${upstream.name}`)?.Routes ?? [];
    return [...routes.map(({ Destination }) => Destination), { Service: "", ServiceSubset: "" }].flatMap(
      ({ Service, ServiceSubset }) =>
        split({ ...upstream, name: Service || upstream.name }, ServiceSubset, []),
    );
  };
}
