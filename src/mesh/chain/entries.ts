/** Config entry lookups for discovery chains. */
import type { SlicedItems } from "../../lib/async/sliced-work.ts";
import type { ProxyDefaults } from "../../wire/structs/config/defaults.ts";
import type { ConfigEntry, KindWith } from "../../wire/structs/config/entry.ts";

/** Kinds that make up chains, plus intentions, which depend on them. */
type ChainKind = KindWith<{ chain: { role: "global" | "defaults" | "routing" } }> | "service-intentions";

type EntryOf<K> = Extract<ConfigEntry, { readonly Kind: K }>;

/** Finds an entry, in its qualified form, by kind and qualified name. Ignores case. */
export type FindEntry = <K extends ChainKind>(kind: K, name: string) => EntryOf<K> | undefined;

export type ListEntries = <K extends ConfigEntry["Kind"]>(kind: K) => Iterable<EntryOf<K>>;

/** Error messages. `undefined` marks a chance to pause in the search for the next one. */
export type SlicedProblems = SlicedItems<string>;

/** A write or deletion of an entry, with access to the other entries. */
export interface Change {
  /** Finds entries as they were before the change. */
  readonly before: FindEntry;
  /** Lists entries as they are after the change. */
  readonly listed: ListEntries;
  /** Returns the services whose entries reference `service`. */
  leadingTo(service: string): readonly string[];
  /** The written or deleted entry. */
  readonly entry: ConfigEntry;
  readonly isGone: boolean;
  readonly datacenter: string;
}

/** Builds a lookup over a list of entries. */
export function entriesIn(entries: Iterable<ConfigEntry>): FindEntry {
  const known = new Map<string, ConfigEntry>();
  for (const entry of entries) if (entry.Kind !== "mesh") known.set(entryKey(entry.Kind, entry.Name), entry);
  return <K extends ChainKind>(kind: K, name: string) =>
    known.get(entryKey(kind, name)) as EntryOf<K> | undefined;
}

/** Overlays one write or deletion on a lookup. */
export function changedEntries(find: FindEntry, entry: ConfigEntry, isGone: boolean): FindEntry {
  const changed = entriesIn([entry]);
  return (kind, name) => {
    const found = changed(kind, name);
    return found === undefined ? find(kind, name) : isGone ? undefined : found;
  };
}

const entryKey = (kind: string, name: string): string => `${kind}/${name}`.toLowerCase();

/** L7 protocols, which support routing and splitting. */
const l7Protocols: ReadonlySet<string> = new Set(["http", "http2", "grpc"]);

export function isL7Protocol(protocol: string): boolean {
  return l7Protocols.has(protocol);
}

/** Returns a service's protocol from its `service-defaults`, or from `proxy-defaults` if it has none. */
export function protocolOf(find: FindEntry, service: string): string {
  const serviceDefaults = find("service-defaults", service);
  const named =
    serviceDefaults === undefined
      ? defaultProtocol(find("proxy-defaults", "global"))
      : serviceDefaults.Protocol;
  return named === "" ? "tcp" : named.toLowerCase();
}

/** Returns the global default protocol. Entries written by Consul leaders have it only in `Config`. */
export function defaultProtocol(defaults: ProxyDefaults | undefined): string {
  const named = defaults?.Config?.["protocol"];
  return (typeof named === "string" ? named : (defaults?.Protocol ?? "")).toLowerCase();
}
