/** The services that config entries refer to. Lists of targets may hold "" and the entry's own name. */
import { isWildcardName, localName } from "../../../domain/qualified-name.ts";
import type { ServiceResolver, ServiceRouter, ServiceSplitter } from "./chain.ts";
import type { IngressGateway } from "./gateways.ts";
import type { ServiceIntentions } from "./intentions.ts";

export function routerTargets({ Routes }: ServiceRouter): readonly string[] {
  return (Routes ?? []).map((route) => route.Destination?.Service ?? "");
}

export function splitterTargets({ Splits }: ServiceSplitter): readonly string[] {
  return (Splits ?? []).map(({ Service }) => Service);
}

/** Omits failover targets in peered clusters. */
export function resolverTargets({ Failover, Redirect }: ServiceResolver): readonly string[] {
  const failovers = Object.values(Failover ?? {});
  const targets = failovers.flatMap(({ Targets }) => Targets ?? []).filter(({ Peer }) => Peer === "");
  return [Redirect, ...failovers, ...targets].map((one) => one?.Service ?? "");
}

/** Lists the local names of a resolver's targets in peers. The resolvers of these names apply to them. */
export function peeredTargets({ Name, Failover, Redirect }: ServiceResolver): readonly string[] {
  const targets = [
    Redirect ?? [],
    ...Object.values(Failover ?? {}).map(({ Targets }) => Targets ?? []),
  ].flat();
  const names = new Set(targets.filter(({ Peer }) => Peer !== "").map(({ Service }) => Service || Name));
  return Array.from(names, localName);
}

/** Omits the wildcard. */
export function ingressServices({ Listeners }: IngressGateway): readonly string[] {
  const names = (Listeners ?? []).flatMap(({ Services }) => (Services ?? []).map(({ Name }) => Name));
  return names.filter((name) => !isWildcardName(name));
}

/** Tests whether one named destination has L7 permissions, which need an HTTP-like protocol. */
export function hasL7Permissions({ Name, Sources }: ServiceIntentions): boolean {
  return !isWildcardName(Name) && (Sources ?? []).some(({ Permissions }) => (Permissions ?? []).length > 0);
}

export function l7Destinations(entry: ServiceIntentions): readonly string[] {
  return hasL7Permissions(entry) ? [entry.Name] : [];
}
