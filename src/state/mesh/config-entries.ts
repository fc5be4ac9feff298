/** Config entries, and the intentions of Consul before 1.9. */
import { DecodeError } from "../../lib/errors.ts";
import { encodedCodec, type Encoded } from "../../wire/schema/encoded.ts";
import {
  isRoutingKind,
  nameOfEntry,
  type ConfigEntry,
  type ConfigKind,
} from "../../wire/structs/config/entry.ts";
import { routingTargets } from "../../wire/structs/config/routing-targets.ts";
import {
  configKey,
  storedEntryCodec,
  type StoredConfigEntry,
} from "../../wire/structs/config/stored-entry.ts";
import { Intention } from "../../wire/structs/intention.ts";
import { foldName } from "../store/fold-name.ts";
import type { Scope } from "../store/scope.ts";
import { Table } from "../store/table.ts";
import { gatewayKind, storeConfigLink, type ConfigLink } from "./virtual-ips.ts";
import { recordConfigChange } from "../activity/record.ts";

type EntryOf<K extends ConfigKind> = Extract<ConfigEntry, { readonly Kind: K }>;

export const configEntries = new Table<StoredConfigEntry, "byTarget">({
  name: "config-entries",
  level: "cluster",
  key: ({ key }) => key,
  groups: { byTarget: targetsOf },
  logged: ({ key, before, after }) => ({ table: "configEntries", key, before, after }),
  onChange: (scope, change) => {
    if (change.after !== undefined) storeConfigLink(scope, change.index, configLinkOf(change.after));
    recordConfigChange(scope, change);
  },
  record: { type: 22, codec: storedEntryCodec },
});

/** Empty once a leader has moved them into config entries. */
export const legacyIntentions = new Table<Encoded<Intention>>({
  name: "connect-intentions",
  level: "cluster",
  key: (intention) => intention.get("ID"),
  record: { type: 12, codec: encodedCodec(Intention) },
});

/** Returns the folded names of the services that an entry routes to. */
function targetsOf(row: StoredConfigEntry): readonly string[] | undefined {
  try {
    const entry = isRoutingKind(row.kind) ? row.entry : undefined;
    return entry && routingTargets(entry).map(foldName);
  } catch (error) {
    // The undecodable row is still stored.
    if (error instanceof DecodeError) return undefined;
    throw error;
  }
}

/** Extracts the parts of an entry that virtual IPs depend on. */
export function configLinkOf({ kind, name, fields }: StoredConfigEntry): ConfigLink {
  if (kind === "service-defaults") return { kind, name, services: fields.isNil("Destination") ? [] : [name] };
  const linked = kind === gatewayKind ? fields.get("Services") : null;
  return { kind, name, services: (linked ?? []).map(({ Name }) => Name) };
}

/** Reads one entry, ignoring case. */
export function readConfigEntry<K extends ConfigKind>(
  scope: Scope,
  { kind, name }: { readonly kind: K; readonly name: string },
): EntryOf<K> | undefined {
  if (kind === "mesh" && name.toLowerCase() !== "mesh") return undefined;
  // The mesh entry is stored without a name.
  return configEntries.get(scope, configKey(kind, kind === "mesh" ? "" : name))?.entry as
    | EntryOf<K>
    | undefined;
}

/** Returns a lookup function for the discovery chain compiler. */
export function entriesOf(
  scope: Scope,
): <K extends ConfigKind>(kind: K, name: string) => EntryOf<K> | undefined {
  return (kind, name) => readConfigEntry(scope, { kind, name });
}

/** Lists the entries of a kind ("" for all), ordered by kind and name. Depends on all entries. */
export function readConfigEntries(scope: Scope, kind: string): readonly ConfigEntry[] {
  return configEntries.all(scope, kind === "" ? "" : configKey(kind, "")).flatMap(({ entry }) => entry ?? []);
}

/** Typed variant of `readConfigEntries` for one known kind. */
export function readEntriesOf<K extends ConfigKind>(scope: Scope, kind: K): readonly EntryOf<K>[] {
  return readConfigEntries(scope, kind) as readonly never[];
}

/** Lists the services whose routers, splitters or resolvers route to `service`. */
export function servicesRoutingTo(scope: Scope, service: string): readonly string[] {
  const rows = configEntries.list(scope, "byTarget", foldName(service));
  return rows.flatMap(({ entry }) => (entry === undefined ? [] : [nameOfEntry(entry)]));
}

/** Returns the index of the last config entry change. */
export function configEntriesIndex(scope: Scope): number {
  return configEntries.lastIndex(scope);
}
