/**
 * Config entries, and the intentions of Consul before 1.9. The entries of all namespaces share one table, since they
 * refer to each other. Names are qualified names.
 */
import { completeWork, type SlicedWork, filterSliced } from "../../lib/async/sliced-work.ts";
import type { ReadonlyOrderedMap } from "../../lib/collections/ordered-map.ts";
import { DecodeError } from "../../lib/errors.ts";
import { encodedCodec, type Encoded } from "../../wire/schema/encoded.ts";
import { isRoutingKind, type ConfigEntry, type ConfigKind } from "../../wire/structs/config/entry.ts";
import { peeredTargets } from "../../wire/structs/config/named-services.ts";
import { qualifyReference } from "../../wire/structs/config/references.ts";
import { routingTargets } from "../../wire/structs/config/routing-targets.ts";
import {
  configKey,
  isNamespacedKey,
  storedEntryCodec,
  type StoredConfigEntry,
} from "../../wire/structs/config/stored-entry.ts";
import { Intention } from "../../wire/structs/intention.ts";
import { getNamespace } from "../namespaces/table.ts";
import { foldName } from "../store/fold-name.ts";
import type { Scope } from "../store/scope.ts";
import { keySeparator, Table } from "../store/table.ts";
import { topic, topicAt, type WatchTopic } from "../store/watch.ts";
import { gatewayKind, storeConfigLink, type ConfigLink } from "./virtual-ips.ts";
import { recordConfigChange } from "../activity/record.ts";
import { globalEntryChange } from "./global-entries.ts";
import { LastIndex } from "../store/last-index.ts";

type EntryOf<K extends ConfigKind> = Extract<ConfigEntry, { readonly Kind: K }>;

const namespaceIndex = new LastIndex("namespace-config-entries", "scope");

const kindsTopic = topicAt("cluster", "config-kind");

/** Returns the topic of the entries of a kind, in all namespaces. */
export function entryKindTopic(kind: string): WatchTopic {
  return topic(kindsTopic, kind);
}

type ListNames<Entry = ConfigEntry> = (entry: Entry) => readonly string[];

const namesOf = (items: readonly { readonly Name: string }[] | null): string[] =>
  (items ?? []).map(({ Name }) => Name);

/** The names by which `entriesMentioning` finds an entry. */
const mentions = {
  "ingress-gateway": ({ Listeners }) => (Listeners ?? []).flatMap(({ Services }) => namesOf(Services)),
  "terminating-gateway": ({ Services }) => namesOf(Services),
  "bound-api-gateway": ({ Listeners }) => (Listeners ?? []).flatMap(({ Routes }) => namesOf(Routes)),
  "http-route": ({ Rules }) => (Rules ?? []).flatMap(({ Services }) => namesOf(Services)),
  "tcp-route": ({ Services }) => namesOf(Services),
  "service-intentions": ({ Sources }) =>
    (Sources ?? []).flatMap(({ Name, LegacyID }) => (LegacyID === "" ? Name : [Name, LegacyID])),
} satisfies { readonly [K in ConfigKind]?: ListNames<EntryOf<K>> };

type Mentioning = keyof typeof mentions;

export const configEntries = new Table<
  StoredConfigEntry,
  "byTarget" | "byPeeredTarget" | "byMention" | "byNamespace" | "byKind" | "destinations"
>({
  name: "config-entries",
  level: "cluster",
  key: ({ key }) => key,
  groups: {
    byTarget: (row) => (isRoutingKind(row.kind) ? namesIn(row, routingTargets) : undefined),
    byPeeredTarget: (row) =>
      row.kind === "service-resolver" ? namesIn(row, peeredTargets as ListNames) : undefined,
    byMention: (row) => {
      const list = mentions[row.kind as Mentioning] as ListNames;
      return Object.hasOwn(mentions, row.kind)
        ? namesIn(row, list).map((name) => `${row.kind}/${name}`)
        : undefined;
    },
    // Only for entries outside the default namespace.
    byNamespace: ({ namespace }) => namespace || undefined,
    byKind: ({ namespace, kind }) => (namespace === "" ? undefined : kind),
    destinations: ({ kind, fields }) =>
      kind === "service-defaults" && !fields.isNil("Destination") ? kind : undefined,
  },
  logged: ({ key, before, after }) => ({
    table: "configEntries",
    key,
    before,
    after,
    ...ownerOf(after ?? before),
  }),
  onChange: (scope, change) => {
    if (change.after !== undefined) storeConfigLink(scope, change.index, configLinkOf(change.after));
    const owner = scope.in(ownerOf(change.after ?? change.before).namespace ?? "");
    if (owner.namespace !== "" && change.index > 0) owner.raiseIndex(namespaceIndex, change.index);
    const row = change.after ?? change.before;
    scope.fire(entryKindTopic(row?.kind.toLowerCase() ?? ""));
    if (change.index > 0 && (row?.namespace === "*" || row?.kind === "proxy-defaults")) {
      globalEntryChange.write(scope).index = change.index;
    }
    recordConfigChange(owner, change);
  },
  record: { type: 22, codec: storedEntryCodec },
});

/** The default namespace's streams and activity have the wildcard namespace's entry too. */
function ownerOf(row: StoredConfigEntry | undefined): { readonly namespace?: string } {
  return row === undefined || row.namespace === "" || row.namespace === "*"
    ? {}
    : { namespace: row.namespace };
}

/** Empty once a leader has moved them into config entries. */
export const legacyIntentions = new Table<Encoded<Intention>>({
  name: "connect-intentions",
  level: "cluster",
  key: (intention) => intention.get("ID"),
  record: { type: 12, codec: encodedCodec(Intention) },
});

/** Returns the folded names that `list` finds in an entry's qualified form. */
function namesIn(row: StoredConfigEntry, list: ListNames): readonly string[] {
  try {
    return row.qualified === undefined ? [] : list(row.qualified).map(foldName);
  } catch (error) {
    // The undecodable row is still stored.
    if (error instanceof DecodeError) return [];
    throw error;
  }
}

/** Extracts the parts of an entry that virtual IPs depend on. */
export function configLinkOf({ kind, name, fields }: StoredConfigEntry): ConfigLink {
  if (kind === "service-defaults") return { kind, name, services: fields.isNil("Destination") ? [] : [name] };
  const linked = kind === gatewayKind ? fields.get("Services") : null;
  const namespace = linked === null ? "" : fields.get("Namespace");
  return { kind, name, services: (linked ?? []).map((one) => qualifyReference(namespace, one)) };
}

interface EntryName<K> {
  readonly kind: K;
  readonly name: string;
}

/** Reads one entry in its qualified form, ignoring case. */
export function readConfigEntry<K extends ConfigKind>(
  scope: Scope,
  named: EntryName<K>,
): EntryOf<K> | undefined {
  return readRow(scope, named)?.qualified as EntryOf<K> | undefined;
}

/** Reads one entry as it was written, to serve or rewrite it. */
export function readWrittenEntry<K extends ConfigKind>(
  scope: Scope,
  named: EntryName<K>,
): EntryOf<K> | undefined {
  return readRow(scope, named)?.entry as EntryOf<K> | undefined;
}

function readRow(scope: Scope, { kind, name }: EntryName<ConfigKind>): StoredConfigEntry | undefined {
  if (kind === "mesh" && name.toLowerCase() !== "mesh") return undefined;
  // The mesh entry is stored without a name.
  return configEntries.get(scope, configKey(kind, kind === "mesh" ? "" : name));
}

/** Returns a lookup function for the discovery chain compiler. */
export function entriesOf(
  scope: Scope,
): <K extends ConfigKind>(kind: K, name: string) => EntryOf<K> | undefined {
  return (kind, name) => readConfigEntry(scope, { kind, name });
}

/** Lists the rows of a kind ("" for all), ordered by namespace, kind and name. Depends on all entries. */
export function entryRows(scope: Scope, kind: string): readonly StoredConfigEntry[] {
  if (kind === "") return configEntries.all(scope);
  return configEntries
    .all(scope, configKey(kind, ""))
    .concat(configEntries.list(scope.unwatched("the scan above watches the whole table"), "byKind", kind));
}

/** Like `entryRows`, for work that pauses. Returns the present rows in O(log n). */
export function walkEntryRows(scope: Scope, kind: string): Iterable<StoredConfigEntry> {
  const rows = configEntries.scan(scope).walk(kind && configKey(kind, ""));
  if (kind === "") return rows;
  const covered = scope.unwatched("the scan above watches the whole table");
  return chained(rows, configEntries.walkGroup(covered, "byKind", kind));
}

/** Counts the entries of a kind in all namespaces. O(log n). Depends on all entries. */
export function countEntries(scope: Scope, kind: ConfigKind): number {
  const covered = scope.coveredBy(configEntries.topic);
  return (
    configEntries.scan(covered).countWithPrefix(configKey(kind, "")) +
    configEntries.groupSize(covered, "byKind", kind)
  );
}

function* chained<T>(...parts: readonly Iterable<T>[]): Iterable<T> {
  for (const part of parts) yield* part;
}

/** Like `entryRows`, for the scope's namespace. Outside the default one it depends on that namespace alone. */
export function ownEntryRows(scope: Scope, kind: string): readonly StoredConfigEntry[] {
  return completeWork(collectOwnEntryRows(scope, kind));
}

/** Like `ownEntryRows`, in steps. Returns the rows as they are at the first step. */
export function* collectOwnEntryRows(scope: Scope, kind: string): SlicedWork<readonly StoredConfigEntry[]> {
  return yield* filterSliced(walkOwnEntryRows(scope, kind), (row) => kind === "" || row.kind === kind);
}

/** Locates the scope's entries of a kind in `byNamespace`. The default namespace has those of the wildcard there. */
function groupedRange(scope: Scope, kind: string): [ReadonlyOrderedMap<StoredConfigEntry>, prefix: string] {
  const owner = scope.namespace || "*";
  const covered = scope.cluster.coveredBy(configEntries.indexTopic("byNamespace", owner));
  return [
    configEntries.scanIndex(covered, "byNamespace"),
    owner + keySeparator + (kind && configKey(kind, `${owner}/`)),
  ];
}

function* walkOwnEntryRows(scope: Scope, kind: string): Iterable<StoredConfigEntry> {
  const [entries, prefix] = groupedRange(scope, kind);
  const grouped = entries.walk(prefix);
  if (scope.namespace === "") {
    for (const row of configEntries.scan(scope).walk(kind && configKey(kind, ""))) {
      if (row.namespace === "") yield row;
      else if (isNamespacedKey(row.key)) break;
    }
  }
  yield* grouped;
}

/** Walks the present entries of a kind that mention a qualified name, ignoring case. Depends on all entries. */
export function entriesMentioning<K extends Mentioning>(
  scope: Scope,
  kind: K,
  name: string,
): Iterable<EntryOf<K>> {
  const covered = scope.coveredBy(configEntries.topic);
  return qualifiedForms(
    configEntries.walkGroup(covered, "byMention", `${kind}/${foldName(name)}`),
  ) as Iterable<EntryOf<K>>;
}

/** Counts the entries of a kind ("" for all) in the scope's namespace, with the dependencies of `ownEntryRows`. */
export function countOwnEntries(scope: Scope, kind: string): number {
  const [grouped, prefix] = groupedRange(scope, kind);
  const count = grouped.countWithPrefix(prefix);
  if (scope.namespace !== "") return count;
  const all = configEntries.scan(scope);
  return count + (kind === "" ? all.size - grouped.size : all.countWithPrefix(configKey(kind, "")));
}

/** Lists the external destinations, which are defined by address and not in the catalog. Depends on all entries. */
export function destinationNames(scope: Scope): readonly string[] {
  return configEntries
    .list(scope.coveredBy(configEntries.topic), "destinations", "service-defaults")
    .flatMap(({ qualified }) => (qualified?.Kind === "service-defaults" ? [qualified.Name] : []));
}

/** Returns the query index of the entries of the scope's namespace. */
export function ownEntriesIndex(scope: Scope): number {
  return scope.namespace === ""
    ? configEntriesIndex(scope)
    : Math.max(scope.maxIndex(namespaceIndex), getNamespace(scope, scope.namespace)?.CreateIndex ?? 0);
}

/** Lists the entries of a kind ("" for all) in all namespaces, as they were written. */
export function readConfigEntries(scope: Scope, kind: string): readonly ConfigEntry[] {
  return entryRows(scope, kind).flatMap(({ entry }) => entry ?? []);
}

/** Lists the entries of a kind in all namespaces, in their qualified form. */
export function readEntriesOf<K extends ConfigKind>(scope: Scope, kind: K): readonly EntryOf<K>[] {
  return entryRows(scope, kind).flatMap(({ qualified }) => (qualified as EntryOf<K> | undefined) ?? []);
}

/** Like `readEntriesOf`, for work that pauses. Decodes each of the present entries on demand. */
export function walkEntriesOf<K extends ConfigKind>(scope: Scope, kind: K): Iterable<EntryOf<K>> {
  return qualifiedForms(walkEntryRows(scope, kind)) as Iterable<EntryOf<K>>;
}

function* qualifiedForms(rows: Iterable<StoredConfigEntry>): Iterable<ConfigEntry> {
  for (const { qualified } of rows) if (qualified !== undefined) yield qualified;
}

/** Lists the services whose routers, splitters or resolvers route to `service`. */
export function servicesRoutingTo(scope: Scope, service: string): readonly string[] {
  const rows = configEntries.list(scope, "byTarget", foldName(service));
  return rows.map(({ name }) => name);
}

/** Lists the services whose resolvers lead to a peer's service with this local name. */
export function servicesPeeringTo(scope: Scope, name: string): readonly string[] {
  return configEntries.list(scope, "byPeeredTarget", foldName(name)).map((row) => row.name);
}

/** Returns the index of the last config entry change. */
export function configEntriesIndex(scope: Scope): number {
  return configEntries.lastIndex(scope);
}
