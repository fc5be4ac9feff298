/**
 * Predicts the servers' verdicts on a sequence of config entry writes, with their own validation.
 *
 * For most writes a server walks all intentions and gateways, which would make a long sequence quadratic. Here the
 * validation sees only the entries that the write can affect, and the intentions that are invalid already.
 */
import { lowerName } from "../../domain/lower-name.ts";
import { isWildcardName, localName, spelledNamespace } from "../../domain/qualified-name.ts";
import { sizeOf } from "../../wire/namespaces/row-size.ts";
import {
  isRoutingKind,
  nameOfEntry,
  routingKinds,
  type ConfigEntry,
  type ConfigKind,
} from "../../wire/structs/config/entry.ts";
import type { ServiceIntentions } from "../../wire/structs/config/intentions.ts";
import {
  hasL7Permissions,
  ingressServices,
  peeredTargets,
} from "../../wire/structs/config/named-services.ts";
import { isNamespacedKind, qualifiedEntry } from "../../wire/structs/config/references.ts";
import { routingTargets } from "../../wire/structs/config/routing-targets.ts";
import { providersOf } from "../../wire/structs/config/rules/intention-graph-rules.ts";
import type { ListEntries } from "../chain/entries.ts";
import { routedServices } from "../chain/exported-changes.ts";
import { outlineOf, type ChainEntry, type Outline } from "../chain/outline.ts";
import { graphProblems, type EntryChange, type StoredEntries } from "../chain/relations.ts";
import type { FindOutlines } from "../chain/size.ts";
import { chainGrowthProblem } from "./sizes.ts";

type EntryOf<K> = Extract<ConfigEntry, { readonly Kind: K }>;
type Export = NonNullable<EntryOf<"exported-services">["Services"]>[number];

export interface PredictedRefusal {
  readonly problem: string;
  /** Keys of the entries that the verdict depends on, as `apply` returns them. */
  readonly dependencies: ReadonlySet<string>;
  /** Describes entries that the verdict depends on, and of which none is known, such as "JWT providers". */
  readonly unlisted: string | undefined;
}

const keyOf = (kind: string, name: string): string => `${kind}/${lowerName(name)}`;
const keyOfEntry = (entry: ConfigEntry): string => keyOf(entry.Kind, nameOfEntry(entry));

const namespaceGroup = (name: string): string => `entries of the namespace ${spelledNamespace(name)}`;

/** Describes the group of an entry's key that ACLs can hide as a whole, without marking a list as filtered. */
function groupOf(key: string): string | undefined {
  const kind = key.slice(0, key.indexOf("/"));
  if (kind === "jwt-provider") return "JWT providers";
  return isNamespacedKind(kind) ? namespaceGroup(key.slice(kind.length + 1)) : undefined;
}

/** Returns the keys under which an entry is found by what it refers to. */
function mentionsOf(entry: ConfigEntry): readonly string[] {
  return [
    ...routingTargets(entry).map((name) => keyOf("target", name)),
    ...(entry.Kind === "service-resolver" ? peeredTargets(entry) : []).map((name) => keyOf("peered", name)),
    ...(entry.Kind === "ingress-gateway" ? ingressServices(entry) : []).map((name) => keyOf("ingress", name)),
    ...providersOf(entry).map((name) => keyOf("provider", name)),
  ];
}

/** Tests for a kind whose validation covers all services. Each has at most one entry. */
const isGlobal = ({ Kind }: ConfigEntry): boolean =>
  Kind === "proxy-defaults" || Kind === "exported-services";

const isInChains = (entry: ConfigEntry): entry is ChainEntry =>
  isRoutingKind(entry.Kind) || entry.Kind === "service-defaults" || entry.Kind === "proxy-defaults";

/** Returns a change as Consul 1.16.4 validates it: before it has read the protocol of `proxy-defaults`. */
export function withoutNewProtocol(change: EntryChange): EntryChange {
  const { entry } = change;
  return entry.Kind === "proxy-defaults" ? { ...change, entry: { ...entry, Protocol: "" } } : change;
}

/** Takes normalized entries as they are written, of all namespaces. */
export class EntryRehearsal {
  readonly #isConsul: boolean;
  readonly #entries = new Map<string, ConfigEntry>();
  readonly #mentioning = new Map<string, Set<ConfigEntry>>();
  readonly #outlines = new Map<ChainEntry, Outline | undefined>();
  /** The groups that have had an entry, as `groupOf` describes them. */
  readonly #listed = new Set<string | undefined>();
  /** Items of `exported-services` by their folded name, and the wildcards under "*". */
  #exports: ReadonlyMap<string, readonly Export[]> = new Map();
  /** Intentions that servers would refuse as they stand. They block other writes. Computed on demand. */
  #invalid: Set<ConfigEntry> | undefined;

  /** Of two entries with the same name, the later one counts. */
  constructor(stored: Iterable<ConfigEntry>, { isConsul }: { readonly isConsul: boolean }) {
    this.#isConsul = isConsul;
    for (const entry of stored) this.apply({ entry, isGone: false });
  }

  /** Validates a change against the other entries. */
  refusal({ entry: written, isGone }: EntryChange): PredictedRefusal | undefined {
    const entry = qualifiedEntry(written);
    const dependencies = new Set<string>();
    const growth = isGone || this.#isConsul ? undefined : this.#growthProblem(entry, dependencies);
    const problem = growth ?? this.#graphProblem({ entry, isGone }, dependencies);
    if (problem === undefined) return undefined;

    // A token that may write the entry sees its namespace.
    const own = namespaceGroup(nameOfEntry(entry));
    const groups = Array.from(dependencies, groupOf).filter((group) => group !== undefined);
    return {
      problem,
      dependencies,
      unlisted: groups.find((group) => group !== own && !this.#listed.has(group)),
    };
  }

  /** Returns the key of the changed entry. */
  apply({ entry: written, isGone }: EntryChange): string {
    const entry = qualifiedEntry(written);
    const key = keyOfEntry(entry);
    this.#listed.add(groupOf(key));
    const before = this.#entries.get(key);
    if (before !== undefined) {
      for (const mention of mentionsOf(before)) this.#mentioning.get(mention)?.delete(before);
      this.#invalid?.delete(before);
      this.#entries.delete(key);
    }

    if (!isGone) {
      this.#entries.set(key, entry);
      for (const mention of mentionsOf(entry)) {
        this.#mentioning.getOrInsertComputed(mention, () => new Set<ConfigEntry>()).add(entry);
      }
    }

    if (entry.Kind === "exported-services") {
      const items = isGone ? [] : (entry.Services ?? []);
      this.#exports = Map.groupBy(items, ({ Name }) => (isWildcardName(Name) ? "*" : lowerName(Name)));
    }
    if (isGlobal(entry)) this.#invalid = undefined;
    // A name in another letter case can break a chain that its own validation does not see.
    if (this.#invalid !== undefined && isInChains(entry)) {
      for (const one of this.#intentionsOf(this.#dependents(entry.Name))) {
        if (this.#isInvalid(one)) this.#invalid.add(one);
        else this.#invalid.delete(one);
      }
    }
    return key;
  }

  #find<K extends ConfigKind>(kind: K, name: string): EntryOf<K> | undefined {
    return this.#entries.get(keyOf(kind, name)) as EntryOf<K> | undefined;
  }

  #mentions(relation: string, name: string): readonly ConfigEntry[] {
    return [...(this.#mentioning.get(keyOf(relation, name)) ?? [])];
  }

  /** Returns a service, and all whose chains may contain it. */
  #dependents(service: string): ReadonlySet<string> {
    const names = new Set([service]);
    // Set iteration also visits elements added during the loop.
    for (const name of names) {
      for (const one of this.#mentions("target", name)) names.add(nameOfEntry(one));
      for (const one of this.#mentions("peered", localName(name))) names.add(nameOfEntry(one));
    }
    return names;
  }

  #intentionsOf(services: Iterable<string>): readonly ServiceIntentions[] {
    return [...services].flatMap((name) => this.#find("service-intentions", name) ?? []);
  }

  #isInvalid(entry: ConfigEntry): boolean {
    if (entry.Kind !== "service-intentions") return false;
    const mayFail = hasL7Permissions(entry) || routingKinds.some((kind) => this.#find(kind, entry.Name));
    return mayFail && this.#graphProblem({ entry, isGone: false }, new Set()) !== undefined;
  }

  /** Returns the entries that the validation of a change has to walk. */
  #affectedBy(entry: ConfigEntry): Iterable<ConfigEntry> {
    if (isGlobal(entry)) return this.#entries.values();
    const name = nameOfEntry(entry);
    const found = new Set<ConfigEntry | undefined>([
      ...providersOf(entry).map((provider) => this.#find("jwt-provider", provider)),
      this.#find("ingress-gateway", name),
      this.#find("terminating-gateway", name),
    ]);
    if (entry.Kind !== "service-intentions" && entry.Kind !== "ingress-gateway") {
      this.#invalid ??= new Set(this.#entries.values().filter((one) => this.#isInvalid(one)));
      const users = [this.#mentions("ingress", name), this.#mentions("provider", name)].flat();
      for (const one of [...users, ...this.#intentionsOf(this.#dependents(name)), ...this.#invalid]) {
        found.add(one);
      }
    }

    const affected = [...found].filter((one) => one !== undefined);
    const exported = this.#find("exported-services", "default");
    if (exported === undefined) return affected;
    const services = [entry, ...affected, ...this.#mentions("target", name)].flatMap((one) =>
      one.Kind === "ingress-gateway" ? ingressServices(one) : nameOfEntry(one),
    );
    const names = new Set(["*", ...services.map(lowerName)]);
    return [
      ...affected,
      { ...exported, Services: [...names].flatMap((one) => this.#exports.get(one) ?? []) },
    ];
  }

  #graphProblem(change: EntryChange, dependencies: Set<string>): string | undefined {
    const affected = Map.groupBy(this.#affectedBy(change.entry), ({ Kind }) => Kind);
    const stored: StoredEntries = {
      find: (kind, name) => {
        dependencies.add(keyOf(kind, name));
        return this.#find(kind, name);
      },
      walk: ((kind) => affected.get(kind) ?? []) as ListEntries,
      leadingTo: (service) => this.#mentions("target", service).map(nameOfEntry),
      hasLegacyRules: false,
    };
    for (const problem of graphProblems(stored, change)) {
      if (problem === undefined) continue;
      for (const one of [...affected.values()].flat()) dependencies.add(keyOfEntry(one));
      for (const name of providersOf(change.entry)) dependencies.add(keyOf("jwt-provider", name));
      return problem;
    }
    return undefined;
  }

  #growthProblem(entry: ConfigEntry, dependencies: Set<string>): string | undefined {
    if (!isInChains(entry)) return undefined;
    const outlines = (one: ChainEntry | undefined): readonly Outline[] => {
      const outline = one && this.#outlines.getOrInsertComputed(one, () => outlineOf(one));
      return outline === undefined ? [] : [outline];
    };
    if (outlines(entry).length === 0) return undefined;

    const before: FindOutlines = (kind, name) => {
      dependencies.add(keyOf(kind, name));
      return outlines(this.#find(kind, name));
    };
    const own = keyOfEntry(entry);
    const all = ((kind) => this.#entries.values().filter(({ Kind }) => Kind === kind)) as ListEntries;
    return chainGrowthProblem(isGlobal(entry) ? routedServices(all) : this.#dependents(entry.Name), {
      before,
      after: (kind, name) => (keyOf(kind, name) === own ? outlines(entry) : before(kind, name)),
      isLarger: () => sizeOf(entry) > sizeOf(this.#entries.get(own)),
    });
  }
}
