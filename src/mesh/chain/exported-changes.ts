/**
 * Validates config entries of services exported to peers. Source: Consul's validateChainIsPeerExportSafe and
 * validateProposedConfigEntryInServiceGraph.
 *
 * Their chains must stay in the local datacenter. A TCP chain must not gain new targets, because the peers' proxies
 * would reject the new SPIFFE IDs.
 *
 * Names compare case-sensitively, as in Consul, since all servers must validate identically.
 */
import { type QualifiedName, patternsOf } from "../../domain/qualified-name.ts";
import { assert } from "../../lib/assert.ts";
import { quoteGo } from "../../lib/go/quote.ts";
import type { ServiceResolver } from "../../wire/structs/config/chain.ts";
import { routingTargets } from "../../wire/structs/config/routing-targets.ts";
import { ingressServices } from "../../wire/structs/config/named-services.ts";
import type { CompiledDiscoveryChain } from "../../wire/structs/discovery-chain.ts";
import { routingKinds } from "../../wire/structs/config/entry.ts";
import {
  isL7Protocol,
  type Change,
  type FindEntry,
  type ListEntries,
  type SlicedProblems,
} from "./entries.ts";
import { serviceOfTarget } from "./targets.ts";

/** Returns the service names exported to peers. */
function namesForPeers({ listed }: Change): ReadonlySet<string> {
  const services = [...listed("exported-services")].flatMap(({ Services }) => Services ?? []);
  const forPeers = services.filter(({ Consumers }) => (Consumers ?? []).some(({ Peer }) => Peer !== ""));
  return new Set(forPeers.map(({ Name }) => Name));
}

/** Reports whether a service is exported. `*` covers services with chain entries, and the one being written. */
function isExported(change: Change, forPeers: ReadonlySet<string>, name: QualifiedName): boolean {
  if (forPeers.has(name)) return true;
  if (!patternsOf(name).some((pattern) => forPeers.has(pattern))) return false;
  const { entry, isGone, before } = change;
  if ("Name" in entry && entry.Name === name) return !isGone;
  return routingKinds.some((kind) => before(kind, name)?.Name === name);
}

/** Validates exported services that a change references without altering their chains. */
export function* exportProblems(change: Change): SlicedProblems {
  const forPeers = namesForPeers(change);
  if (forPeers.size === 0) return;
  const names = new Set<string>();
  for (const name of servicesNamed(change, forPeers)) {
    names.add(name);
    yield;
  }
  for (const name of names) {
    if (isExported(change, forPeers, name)) yield* localityProblems(change.before, name);
    yield;
  }
}

/** Lists the services that have a router, splitter or resolver after the change. */
export function* routedServices(listed: ListEntries): Iterable<string> {
  for (const kind of routingKinds) for (const { Name } of listed(kind)) yield Name;
}

function* servicesNamed({ entry, isGone, listed }: Change, forPeers: ReadonlySet<string>): Iterable<string> {
  if (entry.Kind === "proxy-defaults") {
    yield* routedServices(listed);
    for (const gateway of listed("ingress-gateway")) yield* ingressServices(gateway);
    for (const { Name } of listed("service-intentions")) yield Name;
  }
  if (isGone) return;
  if (entry.Kind === "exported-services") {
    yield* forPeers;
    yield* routedServices(listed);
  }
  if (entry.Kind === "ingress-gateway") yield* ingressServices(entry);
  if (entry.Kind === "service-intentions") yield entry.Name;
}

/** Compiles a chain before and after a change. A string is a compile error. */
export interface ChangedChain {
  readonly name: string;
  /** The protocol after the change. */
  readonly protocol: string;
  after(): CompiledDiscoveryChain | string;
  before(): CompiledDiscoveryChain | string;
}

/** Validates the changed chains of exported services. `after` finds entries after the change. */
export function* exportedChainProblems(
  change: Change,
  after: FindEntry,
  chains: Iterable<ChangedChain>,
): SlicedProblems {
  const forPeers = namesForPeers(change);
  if (forPeers.size === 0) return;
  for (const chain of chains) {
    yield;
    if (!isExported(change, forPeers, chain.name)) continue;
    yield* localityProblems(after, chain.name);
    if (!isL7Protocol(chain.protocol)) yield* targetProblems(chain);
  }
}

function* localityProblems(find: FindEntry, service: string): Iterable<string> {
  for (const { Redirect, Failover } of resolversOf(find, service)) {
    const what = `peer exported service ${quoteGo(service)} contains`;
    if ((Redirect?.Datacenter ?? "") !== "") yield `${what} cross-datacenter resolver redirect`;
    if ((Redirect?.Peer ?? "") !== "") yield `${what} cross-peer resolver redirect`;
    for (const { Datacenters, Targets } of Object.values(Failover ?? {})) {
      const isRemote = (Targets ?? []).some(({ Datacenter }) => Datacenter !== "");
      if ((Datacenters ?? []).length > 0 || isRemote) yield `${what} cross-datacenter failover`;
    }
  }
}

/** Returns the resolvers of all services reachable from `service`. */
function resolversOf(find: FindEntry, service: string): readonly ServiceResolver[] {
  const router = find("service-router", service);
  const names = new Set(router === undefined ? [service] : [router.Name, ...routingTargets(router)]);
  // Set iteration also visits elements added during the loop.
  for (const name of names) {
    const splitter = find("service-splitter", name);
    for (const next of splitter === undefined ? [] : routingTargets(splitter)) names.add(next);
  }
  const resolvers: ServiceResolver[] = [];
  for (const name of names) {
    const resolver = find("service-resolver", name);
    if (resolver === undefined) continue;
    resolvers.push(resolver);
    for (const next of routingTargets(resolver)) names.add(next);
  }
  return resolvers;
}

function* targetProblems({ name, protocol, before, after }: ChangedChain): Iterable<string> {
  const old = before();
  if (typeof old === "string") {
    yield `error compiling current discovery chain for ${quoteGo(name)}: ${old}`;
    return;
  }
  const known = new Set(primaryTargets(old).map(([, identity]) => identity));
  const changed = after();
  assert(typeof changed !== "string", "the changed chain has compiled before");
  const added = primaryTargets(changed).find(([, identity]) => !known.has(identity));
  if (added === undefined) return;
  const what = `uses protocol=${quoteGo(protocol)} and cannot introduce new discovery chain targets like`;
  yield `peer exported service ${quoteGo(name)} ${what} ${quoteGo(added[0])}`;
}

/** Returns the IDs of the non-failover targets, each with its certificate identity. */
function primaryTargets({
  Nodes,
  Targets,
}: CompiledDiscoveryChain): readonly (readonly [id: string, identity: string])[] {
  const spare = new Set(
    Object.values(Nodes ?? {}).flatMap((node) => node?.Resolver?.Failover?.Targets ?? []),
  );
  return Object.entries(Targets ?? {}).flatMap(([id, target]) => {
    if (target === null || spare.has(id)) return [];
    const { Datacenter, Peer } = target;
    return [[id, JSON.stringify([serviceOfTarget(target), Peer === "" ? Datacenter : "", Peer])] as const];
  });
}
