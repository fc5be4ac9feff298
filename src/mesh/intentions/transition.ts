/**
 * Finds the connections that are open halfway through a change of one namespace's intentions, and at neither end.
 *
 * A connection depends on the entry of its destination, and on the wildcards behind it. So it can differ from both ends
 * only if the destination's entry and the namespace's wildcard both change. The default policy is treated as unknown.
 */
import { lowerName } from "../../domain/lower-name.ts";
import { isWildcardName, namespacePart, patternsOf } from "../../domain/qualified-name.ts";
import { RotatingSearch } from "../../lib/collections/rotating-search.ts";
import { AnyConfigEntry, type ConfigEntry } from "../../wire/structs/config/entry.ts";
import { ServiceIntentions, SourceIntention } from "../../wire/structs/config/intentions.ts";
import { qualifiedEntry } from "../../wire/structs/config/references.ts";
import type { EntryChange } from "../chain/relations.ts";
import type { Party } from "./decide.ts";

/** "allow", "deny", "default", or the text of the HTTP permissions and JWT rules. */
type Verdict = string;

/** One version of an entry. */
interface Layer {
  readonly destination: string;
  /** By `sourceKey`. */
  readonly sources: ReadonlyMap<string, { readonly party: Party; readonly verdict: Verdict }>;
}

interface Versions {
  readonly before: Layer | undefined;
  readonly after: Layer | undefined;
  now: Layer | undefined;
}

export interface Opening {
  readonly source: string;
  readonly destination: string;
  /** The other entry that decides, as `apply` returns it. */
  readonly dependency: object;
}

const sourceKey = ({ name, peer = "" }: Party): string => `${peer}\0${name}`;

function verdictOf({ JWT }: ServiceIntentions, { Action, Permissions }: SourceIntention): Verdict {
  const needsJwt = (JWT?.Providers ?? []).length > 0;
  if (Action === "deny" || (Action === "allow" && !needsJwt)) return Action;
  const Sources = [SourceIntention.make({ Action, Permissions })];
  return AnyConfigEntry.json(ServiceIntentions.make({ Kind: "service-intentions", JWT, Sources }));
}

function layerOf(entry: ServiceIntentions): Layer {
  const sources = (entry.Sources ?? []).map((source) => {
    const party = { name: source.Name, peer: source.Peer };
    return [sourceKey(party), { party, verdict: verdictOf(entry, source) }] as const;
  });
  return { destination: entry.Name, sources: new Map(sources) };
}

/** Takes the layers in the order of precedence. */
function decideIn(layers: readonly (Layer | undefined)[], { name, peer = "" }: Party): Verdict {
  const keys = patternsOf(name).map((pattern) => sourceKey({ name: pattern, peer }));
  for (const layer of layers) {
    for (const key of keys) {
      const found = layer?.sources.get(key);
      if (found !== undefined) return found.verdict;
    }
  }
  return "default";
}

const partiesOf = (...layers: readonly (Layer | undefined)[]): readonly Party[] =>
  layers.flatMap((layer) => Array.from(layer?.sources.values() ?? [], ({ party }) => party));

function qualifiedIntentions(entry: ConfigEntry): readonly ServiceIntentions[] {
  return entry.Kind === "service-intentions" ? [qualifiedEntry(entry)] : [];
}

/** Takes normalized entries as they are written, and ignores other kinds. */
export class IntentionTransition {
  /** The entries that change, by their folded names. Empty unless the wildcard is among them. */
  readonly #changing = new Map<string, Versions>();
  readonly #wildcard: Versions | undefined;
  /** The entry for all namespaces, which no run changes. */
  readonly #everywhere: Layer | undefined;
  readonly #named: RotatingSearch<Versions>;
  /** The wildcards' sources, grouped by how they are decided. A wildcard source stands for the unnamed ones. */
  readonly #sourceGroups: readonly (readonly Party[])[];

  constructor(stored: Iterable<ConfigEntry>, changes: readonly EntryChange[]) {
    const isNeeded = changes.some(({ entry }) => entry.Kind === "service-intentions" && entry.Name === "*");
    const entries = isNeeded ? [...stored].flatMap(qualifiedIntentions) : [];
    const byName = new Map(entries.map((entry) => [lowerName(entry.Name), entry]));
    const storedLayer = (name: string): Layer | undefined => {
      const entry = byName.get(name);
      return entry && layerOf(entry);
    };

    for (const change of isNeeded ? changes : []) {
      for (const entry of qualifiedIntentions(change.entry)) {
        const before = storedLayer(lowerName(entry.Name));
        const versions = { before, after: change.isGone ? undefined : layerOf(entry), now: before };
        this.#changing.set(lowerName(entry.Name), versions);
        if (isWildcardName(entry.Name)) this.#wildcard = versions;
      }
    }

    const [wildcard, everywhere] = [this.#wildcard, storedLayer("*/*")];
    this.#everywhere = everywhere;
    this.#named = new RotatingSearch([...this.#changing.values()].filter((one) => one !== wildcard));
    const groups = Map.groupBy(partiesOf(wildcard?.before, wildcard?.after, everywhere), (party) => {
      const verdicts = [wildcard?.before, wildcard?.after].map((layer) =>
        decideIn([layer, everywhere], party),
      );
      return JSON.stringify([party.peer, namespacePart(party.name), verdicts]);
    });
    this.#sourceGroups = [...groups.values()];
  }

  /** Returns a connection that the change would open although both ends restrict it. */
  opening(change: EntryChange): Opening | undefined {
    const [wildcard, { versions, next }] = [this.#wildcard, this.#resolve(change)];
    if (wildcard === undefined || versions === undefined) return undefined;
    if (versions !== wildcard) {
      return this.#openingAt(versions, { named: next, behind: wildcard.now }, wildcard);
    }
    return this.#named.find((one) => this.#openingAt(one, { named: one.now, behind: next }, one));
  }

  /** Returns what an `Opening` names as its dependency. */
  apply(change: EntryChange): object | undefined {
    const { versions, next } = this.#resolve(change);
    if (versions !== undefined) versions.now = next;
    return versions;
  }

  #resolve(change: EntryChange): {
    readonly versions?: Versions | undefined;
    readonly next?: Layer | undefined;
  } {
    const [entry] = this.#wildcard === undefined ? [] : qualifiedIntentions(change.entry);
    if (entry === undefined) return {};
    return {
      versions: this.#changing.get(lowerName(entry.Name)),
      next: change.isGone ? undefined : layerOf(entry),
    };
  }

  #openingAt(
    { before, after }: Versions,
    { named, behind }: Readonly<Record<"named" | "behind", Layer | undefined>>,
    dependency: object,
  ): Opening | undefined {
    const isUnnamed = (party: Party): boolean =>
      [before, after].every((layer) => layer?.sources.has(sourceKey(party)) !== true);
    const sources = [
      ...partiesOf(before, after),
      ...this.#sourceGroups.flatMap((all) => all.find(isUnnamed) ?? []),
    ];

    // Entries are stored in any letter case, but match only their own.
    for (const destination of new Set([before, after].flatMap((layer) => layer?.destination ?? []))) {
      for (const party of sources) {
        const decide = (own: Layer | undefined, wildcard: Layer | undefined): Verdict =>
          decideIn([own?.destination === destination ? own : undefined, wildcard, this.#everywhere], party);
        const halfway = decide(named, behind);
        const ends = [decide(before, this.#wildcard?.before), decide(after, this.#wildcard?.after)];
        if (halfway === "deny" || ends.includes(halfway) || ends.includes("allow")) continue;
        return {
          source: party.peer ? `peer:${party.peer}/${party.name}` : party.name,
          destination,
          dependency,
        };
      }
    }
    return undefined;
  }
}
