/** Edits one intention in its destination's `service-intentions` entry. Everything else is preserved. */
import { textField, toList, toRecord, type JsonRecord } from "../../../client/json/shape.ts";
import type { IntentionKey } from "./intention-key.ts";

type Entry = JsonRecord | undefined;

const sourcesOf = (entry: Entry): readonly JsonRecord[] =>
  toList(entry?.["Sources"] ?? []).map((row) => toRecord(row));

/** Returns the namespace of a source that names none. */
const impliedNamespace = (key: IntentionKey): string =>
  key.SourcePeer === "" ? key.DestinationNS : "default";

function isSourceOf(key: IntentionKey, source: JsonRecord): boolean {
  return (
    source["Name"] === key.SourceName &&
    textField(source, "Peer") === key.SourcePeer &&
    (textField(source, "Namespace").toLowerCase() || impliedNamespace(key)) === key.SourceNS
  );
}

export function findSource(entry: Entry, key: IntentionKey): JsonRecord | undefined {
  return sourcesOf(entry).find((source) => isSourceOf(key, source));
}

/** Reports if HTTP rules decide a connection, be they its own or a wildcard's. */
export function hasHttpRules(entry: Entry, key: IntentionKey): boolean {
  const deciding =
    findSource(entry, key) ??
    findSource(entry, { ...key, SourceName: "*" }) ??
    findSource(entry, { ...key, SourceNS: "*", SourceName: "*" });
  return deciding?.["Permissions"] !== undefined;
}

/** Reports if the entry's intentions have IDs, as those of `intention create` do. */
export function isLegacyEntry(entry: Entry): boolean {
  return sourcesOf(entry).some((source) => textField(source, "LegacyID") !== "");
}

/** Returns the fields of an intention that the UI edits. Absent ones are undefined. */
export function editableFields({ Action, Permissions, Description }: JsonRecord): JsonRecord {
  return { Action: Action || undefined, Permissions, Description: Description || undefined };
}

/** Returns the entry with the intention changed or added. */
export function withSource(entry: Entry, key: IntentionKey, intention: JsonRecord): JsonRecord {
  const sources = sourcesOf(entry);
  const at = sources.findIndex((source) => isSourceOf(key, source));

  // A source does not inherit a wildcard namespace.
  const isImplied = key.SourceNS === impliedNamespace(key) && key.SourceNS !== "*";
  const names = {
    Name: key.SourceName,
    Namespace: isImplied ? undefined : key.SourceNS,
    Peer: key.SourcePeer || undefined,
  };
  const source = { ...(sources[at] ?? names), ...editableFields(intention) };

  const Sources = at < 0 ? [...sources, source] : sources.with(at, source);
  return { Kind: "service-intentions", Name: key.DestinationName, ...entry, Sources };
}

/** Returns the entry without the intention, or undefined if none remain. */
export function withoutSource(entry: Entry, key: IntentionKey): Entry {
  const Sources = sourcesOf(entry).filter((source) => !isSourceOf(key, source));
  return Sources.length === 0 ? undefined : { ...entry, Sources };
}

/** Names the entry's own settings that end with the intention, since an entry cannot be without sources. */
export function settingsLostWith(entry: Entry, key: IntentionKey): readonly string[] {
  if (withoutSource(entry, key) !== undefined) return [];
  return ["JWT", "Meta"].filter((name) => Object.keys(entry?.[name] ?? {}).length > 0);
}
