/**
 * Finds what a config entry change breaks: discovery chains, and the protocols that gateways and intentions rely on.
 *
 * Only affected services are checked, and pre-existing errors are ignored. Source: Consul's state/config_entry.go.
 */
import { unreachable } from "../../lib/assert.ts";
import { quoteGo } from "../../lib/go/quote.ts";
import type { CompiledDiscoveryChain } from "../../wire/structs/discovery-chain.ts";
import type { IngressGateway } from "../../wire/structs/config/gateways.ts";
import { configKinds, nameOfEntry, rowOfKind, routingKinds } from "../../wire/structs/config/entry.ts";
import { ingressServices } from "../../wire/structs/config/named-services.ts";
import { l7ProtocolProblems } from "../../wire/structs/config/rules/intention-graph-rules.ts";
import { checkChain, compileChain, type ChainRequest, type CheckedChain } from "./compile.ts";
import { changedEntries, defaultProtocol, type Change, type FindEntry } from "./entries.ts";
import { ChainError } from "./error.ts";
import { exportedChainProblems, exportProblems, type ChangedChain } from "./exported-changes.ts";

/**
 * Hides `Config` of a changed `proxy-defaults` entry. Consul servers read the protocol only from the top-level field,
 * which only Proconsul leaders write, and all servers must validate identically under any leader.
 */
export function normalizeForValidation(change: Change): Change {
  const { entry } = change;
  return entry.Kind === "proxy-defaults" ? { ...change, entry: { ...entry, Config: null } } : change;
}

/** Validates entries from logs of data format 1; later entries use `graph-check.ts`. */
export function* chainProblems(given: Change): Iterable<string> {
  const change = normalizeForValidation(given);
  const { before, entry } = change;
  yield* [...exportProblems(change)].filter((one) => one !== undefined);

  const after = changedEntries(before, entry, change.isGone);
  const touched = servicesTouched(change);
  if (touched.size === 0) return;

  const chains = new Map<string, ChainSummary>();
  const changed: ChangedChain[] = [];
  for (const name of touched) {
    const chain = checked(after, change, name);
    if (typeof chain !== "string") {
      chains.set(fold(name), summaryOf(chain));
      changed.push({
        name,
        protocol: chain.graph.protocol,
        after: () => compiled(after, change, name),
        before: () => compiled(before, change, name),
      });
    } else if (checked(before, change, name) !== chain) yield chain;
  }

  // Proxy defaults, intentions and gateways cannot change a chain's targets.
  const { role } = rowOfKind(entry.Kind).chain;
  if (role === "defaults" || role === "routing") {
    yield* [...exportedChainProblems(change, after, changed)].filter((one) => one !== undefined);
  }

  for (const gateway of change.listed("ingress-gateway")) {
    yield* listenerProblems(gateway, (name) => chains.get(fold(name)), gateway === entry);
  }
  for (const [service, { protocol }] of chains) {
    const intentions = after("service-intentions", service);
    if (intentions !== undefined) yield* l7ProtocolProblems(intentions, protocol);
  }
}

const fold = (name: string): string => name.toLowerCase();

/** Returns the services whose chains or constraints the change may affect. */
function servicesTouched(change: Change): ReadonlySet<string> {
  const { leadingTo, entry, isGone } = change;
  const { chain } = rowOfKind(entry.Kind);
  const name = nameOfEntry(entry);
  switch (chain.role) {
    case "global":
      return new Set(changesDefaultProtocol(change) ? servicesWithRules(change) : []);
    case "consumer":
      return new Set(isGone ? [] : chain.services(entry));
    case "defaults":
    case "routing":
      return new Set([name, ...leadingTo(name), ...indirectDependents(change, name)]);
    case "none":
      return new Set();
    default:
      return unreachable(chain);
  }
}

/** No other global setting can break a chain, and compiling all of them is slow. */
function changesDefaultProtocol({ before, entry, isGone }: Change): boolean {
  const after = isGone || entry.Kind !== "proxy-defaults" ? undefined : entry;
  return defaultProtocol(after) !== defaultProtocol(before("proxy-defaults", "global"));
}

/** Lists the services that are routed, or whose protocol an entry relies on. */
function servicesWithRules({ listed }: Change): readonly string[] {
  const routed = routingKinds.flatMap((kind) => Array.from(listed(kind), ({ Name }) => Name));
  // Sorted, because the order decides which of several problems is reported.
  const consumed = configKinds.toSorted().flatMap((kind) => {
    const { chain } = rowOfKind(kind);
    return chain.role === "consumer" ? [...listed(kind)].flatMap(chain.services) : [];
  });
  return [...routed, ...consumed];
}

/**
 * Returns the services that lead to `service` transitively and have intentions, plus all services that share an ingress
 * gateway with it. Consul checks no other indirect references.
 */
function indirectDependents({ before, listed, leadingTo }: Change, service: string): readonly string[] {
  const leading = new Set([service]);
  // Set iteration also visits elements added during the loop.
  for (const name of leading) for (const next of leadingTo(name)) leading.add(next);
  const intended = [...leading].flatMap((name) => before("service-intentions", name)?.Name ?? []);
  const isBeside = (names: readonly string[]): boolean => names.some((name) => fold(name) === fold(service));
  return [...intended, ...Array.from(listed("ingress-gateway"), ingressServices).filter(isBeside).flat()];
}

/** Returns the compiled chain, or the error message. */
export function compiled(find: FindEntry, change: Change, service: string): CompiledDiscoveryChain | string {
  return orMessage(() => compileChain(find, requestOf(change, service)));
}

/** Like `compiled`, for a verdict that does not depend on the targets. */
export function checked(find: FindEntry, change: Change, service: string): CheckedChain | string {
  return orMessage(() => checkChain(find, requestOf(change, service)));
}

function requestOf({ datacenter }: Change, service: string): ChainRequest {
  return { service, datacenter, trustDomain: "", routesPeersLocally: true };
}

function orMessage<Chain>(build: () => Chain): Chain | string {
  try {
    return build();
  } catch (error) {
    if (error instanceof ChainError) return error.message;
    throw error;
  }
}

/** Replaces a chain during validation, since one change may compile more chains than fit in memory. */
export interface ChainSummary {
  readonly protocol: string;
  readonly startsAtResolver: boolean;
}

export function summaryOf({ graph }: CheckedChain): ChainSummary {
  return { protocol: graph.protocol, startsAtResolver: graph.start.type === "resolver" };
}

type ChainOf = (service: string) => ChainSummary | undefined;

export function* listenerProblems(
  gateway: IngressGateway,
  chainOf: ChainOf,
  isOwn: boolean,
): Iterable<string> {
  for (const { Protocol: wanted, Services } of gateway.Listeners ?? []) {
    for (const { Name: name } of Services ?? []) {
      const chain = chainOf(name);
      if (chain === undefined || chain.protocol === wanted) continue;
      // A TCP listener accepts any protocol if the chain neither routes nor splits.
      const isFree = !isOwn && chain.startsAtResolver;
      if (wanted === "tcp" && isFree) continue;
      const what = `which does not match defined listener protocol ${quoteGo(wanted)}`;
      yield `service ${quoteGo(name)} has protocol ${quoteGo(chain.protocol)}, ${what}`;
    }
  }
}
