/**
 * Orders the updates of JWT providers among the changes of intentions, which refer to a provider only by its name.
 *
 * Until its update, a provider may have only its old uses, and from then on only its new ones.
 */
import { lowerName } from "../../domain/lower-name.ts";
import { isWildcardName } from "../../domain/qualified-name.ts";
import { RotatingSearch } from "../../lib/collections/rotating-search.ts";
import type { ConfigEntry } from "../../wire/structs/config/entry.ts";
import type { ServiceIntentions, SourceIntention } from "../../wire/structs/config/intentions.ts";
import { qualifiedEntry } from "../../wire/structs/config/references.ts";
import { isSameEntry } from "../../wire/structs/config/rules/entry-rules.ts";
import { providersOf } from "../../wire/structs/config/rules/intention-graph-rules.ts";
import type { EntryChange } from "../chain/relations.ts";
import { verdictOf } from "./transition.ts";

type Version = ServiceIntentions | undefined;

interface Destination {
  readonly name: string;
  readonly before: Version;
  readonly after: Version;
  now: Version;
}

interface Provider {
  readonly name: string;
  /** Set if its issuer or audiences change. Otherwise, as in a key rotation, an entry counts as one use. */
  readonly admitsOthers: boolean;
  isUpdated: boolean;
}

export interface ProviderConflict {
  readonly provider: string;
  readonly destination: string;
  /** The other entry, as `apply` returns it. */
  readonly dependency: object;
}

const namesIn = (...versions: readonly Version[]): readonly string[] =>
  versions.flatMap((entry) => (entry ? providersOf(entry).map(lowerName) : []));
const sourceKey = ({ Name, Peer }: SourceIntention): string => `${Peer}\0${Name}`;

function versionOf({ entry, isGone }: EntryChange): Version {
  return entry.Kind === "service-intentions" && !isGone ? qualifiedEntry(entry) : undefined;
}

/** Takes normalized entries as they are written, and ignores other kinds. */
export class ProviderTransition {
  /** These maps have the entries that change, by their folded names. */
  readonly #providers = new Map<string, Provider>();
  readonly #destinations = new Map<string, Destination>();
  readonly #users = new Map<Provider, RotatingSearch<Destination>>();
  /** The providers of wildcard destinations, which decide about the sources that an entry does not name. */
  readonly #behind: ReadonlySet<string>;

  constructor(stored: readonly ConfigEntry[], changes: readonly EntryChange[]) {
    const providers = new Map(
      stored.flatMap((entry) => (entry.Kind === "jwt-provider" ? [[lowerName(entry.Name), entry]] : [])),
    );
    for (const { entry, isGone } of changes) {
      if (entry.Kind !== "jwt-provider" || isGone) continue;
      const old = providers.get(lowerName(entry.Name));
      if (old === undefined || isSameEntry({ ...old, Meta: null }, { ...entry, Meta: null })) continue;
      const [was, is] = [old, entry].map((one) =>
        JSON.stringify([one.Issuer, one.Audiences?.toSorted() ?? []]),
      );
      const provider = { name: entry.Name, admitsOthers: was !== is, isUpdated: false };
      this.#providers.set(lowerName(entry.Name), provider);
    }

    const isNeeded = this.#providers.size > 0;
    const entries = (isNeeded ? stored : []).flatMap((entry) => versionOf({ entry, isGone: false }) ?? []);
    const byName = new Map(entries.map((entry) => [lowerName(entry.Name), entry]));
    for (const change of isNeeded ? changes : []) {
      if (change.entry.Kind !== "service-intentions") continue;
      const { Name: name } = qualifiedEntry(change.entry);
      const before = byName.get(lowerName(name));
      this.#destinations.set(lowerName(name), { name, before, after: versionOf(change), now: before });
    }

    const all = [...this.#destinations.values()];
    const wildcards = [
      all.find(({ name }) => isWildcardName(name))?.after,
      byName.get("*"),
      byName.get("*/*"),
    ];
    this.#behind = new Set(namesIn(...wildcards));
    const uses = all.flatMap((destination) => this.#usedBy(destination).map((one) => ({ one, destination })));
    for (const [provider, group] of Map.groupBy(uses, ({ one }) => one)) {
      this.#users.set(provider, new RotatingSearch(group.map(({ destination }) => destination)));
    }
  }

  /** Returns a pair of a provider and intentions that the change would create although neither end has it. */
  conflict(change: EntryChange): ProviderConflict | undefined {
    const { provider, destination } = this.#resolve(change);
    if (provider !== undefined) {
      return this.#users.get(provider)?.find((one) => {
        if (this.#hasOnlyUsesOf(one, provider, [one.now, one.after])) return undefined;
        return { provider: provider.name, destination: one.name, dependency: one };
      });
    }

    if (destination === undefined) return undefined;
    const next = versionOf(change);
    const found = this.#usedBy(destination).find((one) => {
      const end = one.isUpdated ? destination.after : destination.before;
      return !this.#hasOnlyUsesOf(destination, one, [next, end]);
    });
    return found && { provider: found.name, destination: destination.name, dependency: found };
  }

  /** Returns what a conflict names as its dependency. */
  apply(change: EntryChange): object | undefined {
    const { provider, destination } = this.#resolve(change);
    if (provider !== undefined) provider.isUpdated = true;
    if (destination !== undefined) destination.now = versionOf(change);
    return provider ?? destination;
  }

  #resolve({ entry }: EntryChange): {
    readonly provider?: Provider | undefined;
    readonly destination?: Destination | undefined;
  } {
    if (entry.Kind === "jwt-provider") return { provider: this.#providers.get(lowerName(entry.Name)) };
    if (entry.Kind !== "service-intentions" || this.#providers.size === 0) return {};
    return { destination: this.#destinations.get(lowerName(qualifiedEntry(entry).Name)) };
  }

  #usedBy({ before, after }: Destination): readonly Provider[] {
    const names = new Set([...namesIn(before, after), ...this.#behind]);
    return [...names].flatMap((name) => this.#providers.get(name) ?? []);
  }

  #hasOnlyUsesOf(
    { before, after }: Destination,
    provider: Provider,
    [version, end]: readonly [Version, Version],
  ): boolean {
    const name = lowerName(provider.name);
    if (!provider.admitsOthers) return !namesIn(version).includes(name) || namesIn(end).includes(name);

    const usingSources = (entry: Version): readonly SourceIntention[] =>
      (entry?.Sources ?? []).filter(
        (one) => one.Action !== "deny" && namesIn(entry && { ...entry, Sources: [one] }).includes(name),
      );
    const hasFallback =
      this.#behind.has(name) ||
      [before, after].flatMap(usingSources).some(({ Name }) => isWildcardName(Name));
    const usesOf = (entry: Version): ReadonlySet<string> => {
      const named = new Set(entry?.Sources?.map(sourceKey));
      const others = hasFallback ? [before, after].flatMap((one) => one?.Sources?.map(sourceKey) ?? []) : [];
      return new Set([
        ...(entry ? usingSources(entry).map((one) => `${sourceKey(one)}\0${verdictOf(entry, one)}`) : []),
        ...others.filter((key) => !named.has(key)),
      ]);
    };
    return usesOf(version).isSubsetOf(usesOf(end));
  }
}
