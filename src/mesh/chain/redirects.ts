/**
 * Follows the redirects, default subsets and failover of `service-resolver` entries from one target key to others.
 *
 * Source of the rules and messages: Consul 1.16.
 */
import { type QualifiedName, qualify, spelledNamespace } from "../../domain/qualified-name.ts";
import { quoteGo } from "../../lib/go/quote.ts";
import type { ServiceResolver, ServiceResolverFailover } from "../../wire/structs/config/chain.ts";
import type { ServiceDefaults } from "../../wire/structs/config/defaults.ts";
import type { DiscoveryTarget } from "../../wire/structs/discovery-chain.ts";
import type { FindEntry } from "./entries.ts";
import { ChainError } from "./error.ts";
import { type Redirect, type TargetKey, applyRedirect, idOf, serviceOfTarget } from "./targets.ts";

/** A chain's service and datacenter, with the entries that it may use. */
export interface ChainSource {
  readonly find: FindEntry;
  readonly service: QualifiedName;
  readonly datacenter: string;
  /** See `ChainRequest`. */
  readonly routesPeersLocally: boolean;
}

/** A target key with the resolver entry that applies to it. */
export interface Hop {
  readonly key: TargetKey;
  readonly id: string;
  readonly resolver: ServiceResolver | undefined;
  /** A peer routes its own services. Local entries then supply only connection settings, such as timeouts. */
  readonly isPeerRouted: boolean;
}

export interface RedirectPath {
  /** Includes both ends. */
  readonly hops: readonly Hop[];
  readonly last: Hop;
  /** True if `last` repeats the ID of an earlier hop. */
  readonly isCircular: boolean;
}

/** The last hop of a valid path. */
export interface Destination extends Hop {
  readonly defaults: ServiceDefaults | undefined;
}

/** Follows a key until it leads no further or an ID recurs. */
export function redirectPath(source: ChainSource, key: TargetKey): RedirectPath {
  let last = hopAt(source, key);
  const hops = [last];
  const passed = new Set<string>();
  for (let next = successorOf(source, last); next !== undefined; next = successorOf(source, last)) {
    passed.add(last.id);
    last = hopAt(source, next);
    hops.push(last);
    if (passed.has(last.id)) return { hops, last, isCircular: true };
  }
  return { hops, last, isCircular: false };
}

/** Throws `ChainError` unless the path ends at a usable target. */
export function destinationOf(source: ChainSource, { hops, last, isCircular }: RedirectPath): Destination {
  if (isCircular) {
    throw new ChainError(`detected circular resolver redirect: [${hops.map(({ id }) => id).join(" -> ")}]`);
  }

  const { key, resolver } = last;
  const owner = ownerOf(source, key);
  const defaults = source.find("service-defaults", owner);
  if (last.isPeerRouted) return { ...last, defaults: defaults && { ...defaults, ExternalSNI: "" } };
  const problem = subsetProblem(last) ?? (defaults?.ExternalSNI ? externalProblem(resolver) : undefined);
  if (problem !== undefined) throw new ChainError(`service ${quoteGo(owner)} ${problem}`);
  return { ...last, defaults };
}

/** Returns a failover target in a peer that no local entry describes, since it has another name than `from`. */
export function unrelatedPeerTarget(source: ChainSource, from: Hop, key: TargetKey): Destination | undefined {
  if (!isPeerRouted(source, key) || key.Service === from.key.Service) return undefined;
  return { key, id: idOf(key), resolver: undefined, isPeerRouted: true, defaults: undefined };
}

function isPeerRouted({ routesPeersLocally }: ChainSource, { Peer }: TargetKey): boolean {
  return Peer !== "" && !routesPeersLocally;
}

function subsetProblem(hop: Hop): string | undefined {
  if (hop.key.ServiceSubset === "" || subsetOf(hop) !== undefined) return undefined;
  return `does not have a subset named ${quoteGo(hop.key.ServiceSubset)}`;
}

function externalProblem(resolver: ServiceResolver | undefined): string | undefined {
  const isDefined = {
    redirects: Boolean(resolver?.Redirect),
    subsets: hasKeys(resolver?.Subsets),
    failover: hasKeys(resolver?.Failover),
  };
  const setting = Object.entries(isDefined).find(([, isSet]) => isSet)?.[0];
  return setting && `has an external SNI set; cannot define ${setting} for external services`;
}

export function subsetOf({ key, resolver }: Hop): DiscoveryTarget["Subset"] | undefined {
  return key.ServiceSubset === "" ? undefined : ownValue(resolver?.Subsets, key.ServiceSubset);
}

export function failoverOf(hop: Hop): ServiceResolverFailover | undefined {
  if (hop.isPeerRouted) return undefined;
  const { key, resolver } = hop;
  return ownValue(resolver?.Failover, key.ServiceSubset) ?? ownValue(resolver?.Failover, "*");
}

/** Lists a failover's alternatives, whichever of its three forms it has. */
export function failoverTargets(failover: ServiceResolverFailover): readonly Redirect[] {
  const { Service, ServiceSubset, Datacenters, Targets } = failover;
  if (Datacenters?.length) return Datacenters.map((Datacenter) => ({ Service, ServiceSubset, Datacenter }));
  return Targets?.length ? Targets : [{ Service, ServiceSubset }];
}

/** Returns the other keys that a target fails over to. Their redirects are not yet followed. */
export function failoverKeys(source: ChainSource, from: Hop): readonly TargetKey[] {
  const failover = failoverOf(from);
  if (failover === undefined) return [];
  const keys = failoverTargets(failover).map((to) => move(source, from.key, to));
  return keys.filter((key) => idOf(key) !== from.id);
}

function hopAt(source: ChainSource, key: TargetKey): Hop {
  const resolver = source.find("service-resolver", ownerOf(source, key));
  return { key, id: idOf(key), resolver, isPeerRouted: isPeerRouted(source, key) };
}

/** Returns the service whose entries apply to a key. A peer's namespaces are not ours, so it uses the chain's. */
function ownerOf({ service }: ChainSource, key: TargetKey): QualifiedName {
  return key.Peer === "" ? serviceOfTarget(key) : qualify(spelledNamespace(service), key.Service);
}

function successorOf(source: ChainSource, hop: Hop): TargetKey | undefined {
  const { key, id, resolver } = hop;
  if (resolver === undefined || hop.isPeerRouted) return undefined;
  const redirected = resolver.Redirect && move(source, key, resolver.Redirect);
  if (redirected !== null && idOf(redirected) !== id) return redirected;
  if (key.ServiceSubset !== "" || resolver.DefaultSubset === "") return undefined;
  return applyRedirect(key, { ServiceSubset: resolver.DefaultSubset }, source.datacenter);
}

/**
 * Carries no subset to a peer. Carries it into another namespace only if it exists there, so that entries older than
 * namespaces compile.
 */
function move(source: ChainSource, from: TargetKey, to: Redirect): TargetKey {
  const key = applyRedirect(from, to, source.datacenter);
  if (isPeerRouted(source, key)) return { ...key, ServiceSubset: "" };
  const isCarried = key.Namespace !== from.Namespace && key.ServiceSubset !== "" && !to.ServiceSubset;
  return isCarried && subsetOf(hopAt(source, key)) === undefined ? { ...key, ServiceSubset: "" } : key;
}

type Named<T> = Readonly<Record<string, T>> | null | undefined;

/** Looks up a name that a user chose, which may be `constructor`. */
function ownValue<T>(values: Named<T>, name: string): T | undefined {
  return values && Object.hasOwn(values, name) ? values[name] : undefined;
}

export function hasKeys(values: Named<unknown>): boolean {
  return Object.keys(values ?? {}).length > 0;
}
