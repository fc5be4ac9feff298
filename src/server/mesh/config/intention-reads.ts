/** Reads intentions from the state store. Source: Consul's state/config_entry_intention.go. */
import { type QualifiedName, localName, patternsOf } from "../../../domain/qualified-name.ts";
import { getOrCreate } from "../../../lib/collections/get-or-create.ts";
import {
  configEntriesIndex,
  legacyIntentions,
  ownEntryRows,
  readConfigEntry,
  readEntriesOf,
} from "../../../state/mesh/config-entries.ts";
import { byPrecedence } from "../../../mesh/intentions/decide.ts";
import { anyService, destinationOf, intentionsOf, sourceName } from "../../../mesh/intentions/of-entry.ts";
import { extinctionIndex, indexOfService, services, hasInstances } from "../../../state/catalog/tables.ts";
import { locate, scopeOfName } from "../../../state/mesh/qualified-reads.ts";
import { uuidProblem } from "../../../state/store/uuid-index.ts";
import { RpcError } from "../../../wire/rpc/method.ts";
import type { Intention, IntentionSide } from "../../../wire/structs/intention.ts";
import { foldName } from "../../../state/store/fold-name.ts";
import type { Scope } from "../../../state/store/scope.ts";
import { hasLegacyIntentions, legacyEntries } from "./legacy-intentions.ts";

/** Returns `intentionsOf`, computed once for each stored entry. */
function expander(scope: Scope): typeof intentionsOf {
  return (entry) => scope.retention.derive(entry, "intentions", () => intentionsOf(entry));
}

/** Returns the legacy table's intentions, with the indexes of their rows. */
function legacyRows(scope: Scope): Intention[] {
  return legacyEntries(scope)
    .flatMap(intentionsOf)
    .map((one) => {
      const { CreateIndex, ModifyIndex } = legacyIntentions.get(scope, one.ID)?.decode() ?? one;
      return { ...one, CreateIndex, ModifyIndex };
    });
}

function unsortedIntentions(scope: Scope): Intention[] {
  const legacy = legacyRows(scope);
  return legacy.length > 0 ? legacy : readEntriesOf(scope, "service-intentions").flatMap(expander(scope));
}

/** Returns the intentions whose destination is exactly `name`. */
export function intentionsTo(scope: Scope, name: string): readonly Intention[] {
  if (hasLegacyIntentions(scope))
    return allIntentions(scope).filter((one) => foldName(destinationOf(one)) === foldName(name));
  const entry = readConfigEntry(scope, { kind: "service-intentions", name });
  return entry === undefined ? [] : expander(scope)(entry);
}

/** Returns all intentions by precedence. */
export function allIntentions(scope: Scope): readonly Intention[] {
  return scope.cluster.cached("intentions", null, (recording) =>
    unsortedIntentions(recording).sort(byPrecedence),
  );
}

/** Returns the intentions whose destination is in the scope's namespace, by precedence. */
export function ownIntentions(scope: Scope): readonly Intention[] {
  if (scope.namespace === "" && hasLegacyIntentions(scope)) return allIntentions(scope);
  return scope.cached("own intentions", null, (recording) =>
    ownEntryRows(recording, "service-intentions")
      .flatMap(({ qualified }) =>
        qualified?.Kind === "service-intentions" ? expander(recording)(qualified) : [],
      )
      .sort(byPrecedence),
  );
}

/** Fills the scope's namespace in where a request names none. A peer's service is in its default namespace then. */
export function withNamespaces<
  T extends Pick<Intention, "SourceNS" | "DestinationNS"> & { readonly SourcePeer?: string },
>(given: T, { namespace }: Scope): T {
  return {
    ...given,
    SourceNS: given.SourceNS.toLowerCase() || (given.SourcePeer ? "" : namespace) || "default",
    DestinationNS: given.DestinationNS.toLowerCase() || namespace || "default",
  };
}

/** Indexes all intentions by source name. */
function intentionsBySource(scope: Scope): ReadonlyMap<string, readonly Intention[]> {
  return scope.cluster.cached("intentions by source", null, (recording) => {
    const bySource = new Map<string, Intention[]>();
    for (const one of unsortedIntentions(recording)) {
      getOrCreate(bySource, sourceName(one), () => []).push(one);
    }
    return bySource;
  });
}

/** Looks up a legacy intention by ID. Throws `RpcError` for a malformed ID. */
export function intentionById(scope: Scope, id: string): Intention | undefined {
  const problem = uuidProblem(id);
  if (problem !== undefined) throw new RpcError(`failed config entry lookup: ${problem}`);
  return allIntentions(scope).find(({ ID }) => ID.toLowerCase() === id.toLowerCase());
}

/** A service as the source or destination of intentions. */
export interface IntentionSubject {
  readonly side: IntentionSide;
  readonly name: string;
  /** For a source: match external destinations instead of services. */
  readonly toDestinations?: boolean;
}

/**
 * Returns the intentions that match a service, by precedence; `*` matches only wildcard intentions. For a destination,
 * it depends on its own intentions; for a source, on all.
 */
export function matchIntentions(
  scope: Scope,
  { side, name, toDestinations = false }: IntentionSubject,
): readonly Intention[] {
  if (side === "destination") {
    return patternsOf(name)
      .flatMap((one) => intentionsTo(scope, one))
      .sort(byPrecedence);
  }
  const bySource = intentionsBySource(scope);
  const destinations = externalDestinations(scope);
  // A destination with an instance counts as a service, and its index is part of `matchIndex`.
  for (const name of destinations)
    scopeOfName(scope, name).dependOn(services.indexTopic("byName", foldName(localName(name))));
  const isSelected = (one: Intention): boolean =>
    one.SourcePeer === "" &&
    ((toDestinations && one.DestinationName === anyService) ||
      isOutside(scope, destinations, destinationOf(one)) === toDestinations);
  return patternsOf(name)
    .flatMap((source) => bySource.get(source) ?? [])
    .filter(isSelected)
    .sort(byPrecedence);
}

/** Returns the query index of `matchIntentions`. */
export function matchIndex(scope: Scope, side: IntentionSide): number {
  const destinations = side === "source" ? [...externalDestinations(scope)] : [];
  const ofInstances = destinations.map((name) =>
    scopeOfName(scope, name).maxIndex(indexOfService(localName(name)), extinctionIndex),
  );
  return ofInstances.reduce((a, b) => Math.max(a, b), configEntriesIndex(scope));
}

/** Returns the lowercase names of external destinations. */
function externalDestinations(scope: Scope): ReadonlySet<string> {
  return scope.cluster.cached("places outside", null, (recording) => {
    const defaults = readEntriesOf(recording, "service-defaults");
    const destinations = defaults.filter(({ Destination }) => Destination !== null);
    return new Set(destinations.map(({ Name }) => Name.toLowerCase()));
  });
}

/** Returns true for an external destination that has no service instances. */
function isOutside(scope: Scope, destinations: ReadonlySet<string>, name: QualifiedName): boolean {
  return destinations.has(name.toLowerCase()) && !hasInstances(...locate(scope, name));
}
