/** A snapshot's state as items with a kind and a key, so that two states can be compared. */
import { anyNamespace, foldNamespace } from "../../domain/namespaces.ts";
import { bytesOf, displayText, utf8ByteString, type ByteString } from "../../lib/bytes/byte-string.ts";
import { sha256 } from "@noble/hashes/sha2.js";
import { bytesToHex } from "@noble/hashes/utils.js";
import { DecodeError } from "../../lib/errors.ts";
import { at, textAt } from "../../lib/text/json-path.ts";
import {
  termStartsKey,
  timeOriginKey,
  backupRecordKey,
  healthRecordingKeys,
  historyIdKey,
  skippedIndexesKey,
} from "../../domain/well-known-names.ts";
import { MsgpackReader } from "../../wire/msgpack/reader.ts";
import { unwrapRecord } from "../../wire/namespaces/envelope.ts";
import { renderRecord } from "../../wire/snapshot/record-json.ts";
import type { RawRecord } from "../../wire/snapshot/record-splitter.ts";
import { recordTypeName } from "../../wire/snapshot/record-types.ts";
import { configKinds } from "../../wire/structs/config/entry.ts";
import { DirEntry } from "../../wire/kv/structs.ts";
import { parseExactJson } from "../../lib/text/exact-json.ts";
import type { JsonRecord } from "../json/shape.ts";
import { without } from "./fields.ts";

/** Records by kind, then by key. They stay encoded, since most are equal in both states. */
export type StateItems = ReadonlyMap<string, ReadonlyMap<string, RawRecord>>;

/** For each record type: its kind, and the fields that identify a record. */
const identities: Readonly<Record<string, readonly [kind: string, ...fields: string[]]>> = {
  Namespace: ["namespace", "Name"],
  Mirror: ["mirror", "Name"],
  QueueSettings: ["queue-settings", "Prefix"],
  Override: ["override", "Node", "ServiceID", "ServiceName"],
  Session: ["session", "ID"],
  PreparedQuery: ["prepared-query", "ID"],
  Autopilot: ["autopilot"],
  Intention: ["legacy-intention", "ID"],
  ConnectCA: ["ca-root", "ID"],
  ConnectCAProviderState: ["ca-provider-state", "ID"],
  ConnectCAConfig: ["ca-config"],
  ACLToken: ["acl-token", "AccessorID"],
  ACLPolicy: ["acl-policy", "ID"],
  ACLRole: ["acl-role", "ID"],
  ACLBindingRule: ["acl-binding-rule", "ID"],
  ACLAuthMethod: ["acl-auth-method", "Name"],
  FederationState: ["federation-state", "State.Datacenter"],
  SystemMetadata: ["system-metadata", "Key"],
  ServiceVirtualIP: ["virtual-ip", "Service.Peer", "Service.ServiceName.Name", "Service.Name"],
  FreeVirtualIP: ["free-virtual-ip", "IP", "IsCounter"],
  Peering: ["peering", "Name"],
  PeeringTrustBundle: ["peering-trust-bundle", "PeerName"],
  PeeringSecret: ["peering-secret", "PeerID"],
};

/** Kinds whose fields are not shown or compared. */
const opaqueKinds: Readonly<Record<string, string>> = {
  LockContender: "lock-contender",
  Invitation: "invitation",
  InvitationUse: "invitation-use",
};

export function isUndecoded(kind: string): boolean {
  return kind.startsWith("record-") || Object.values(opaqueKinds).includes(kind);
}

/** Records that servers derive, or renew within minutes. */
const bookkeeping: ReadonlySet<string> = new Set([
  "Index",
  "Tombstone",
  "CoordinateBatchUpdate",
  "ChunkingState",
]);

export const aclKinds = [
  "acl-policy",
  "acl-role",
  "acl-auth-method",
  "acl-binding-rule",
  "acl-token",
] as const;

/** Names for several kinds, or for a kind whose own name is long. */
export const kindGroups: ReadonlyMap<string, readonly string[]> = new Map<string, readonly string[]>([
  ["acl", aclKinds],
  ["catalog", ["node", "service", "check"]],
  ["config", configKinds],
  ["intentions", ["service-intentions"]],
]);

export const itemKinds: readonly string[] = [
  "kv",
  "node",
  "service",
  "check",
  ...configKinds,
  ...Object.values(identities).map(([kind]) => kind),
  ...Object.values(opaqueKinds),
];

/** Splits a state into views of its bytes. Throws `DecodeError`. */
export function recordsOf(state: Uint8Array): readonly RawRecord[] {
  return [...eachRecord(state)];
}

/** As `recordsOf`, without holding all records. */
export function* eachRecord(state: Uint8Array): Generator<RawRecord> {
  const reader = new MsgpackReader(state);
  // Skips the header.
  reader.unread();
  while (!reader.atEnd) yield { type: reader.byte(), value: reader.unread() };
}

/** Backups, restores and elections renew these entries, which hold no data of users. */
const renewedMetadata = new Set([
  backupRecordKey,
  historyIdKey,
  termStartsKey,
  skippedIndexesKey,
  timeOriginKey,
  ...Object.values(healthRecordingKeys),
]);

/**
 * Returns the items of one namespace; the default one also has those of the cluster. With all namespaces, a key outside
 * the default one ends in the name of its namespace. Throws `DecodeError`.
 */
export function itemsOf(records: Iterable<RawRecord>, selected = anyNamespace): StateItems {
  const items = new Map<string, Map<string, RawRecord>>();
  for (const wrapped of records) {
    const record = unwrapRecord(wrapped);
    if (bookkeeping.has(recordTypeName(record.type))) continue;
    const [kind, name, named] = identify(record);
    const namespace = record.namespace ?? foldNamespace(named);
    if (selected !== anyNamespace && selected !== namespace) continue;
    const key = selected === anyNamespace && namespace !== "" ? `${name} (namespace ${namespace})` : name;
    if (kind === "system-metadata" && renewedMetadata.has(key)) continue;
    items.set(kind, (items.get(kind) ?? new Map<string, RawRecord>()).set(key, record));
  }
  return items;
}

function identify(record: RawRecord): readonly [kind: string, key: string, namespace?: string] {
  const type = recordTypeName(record.type);
  if (type === "KVS") return ["kv", keyText(kvEntryOf(record).Key)];

  const { json, hasSchema } = renderRecord(record);
  // Only its content identifies a record without a schema. The key is a digest, since the content may be secret.
  if (!hasSchema) {
    return [opaqueKinds[type] ?? `record-${record.type}`, bytesToHex(sha256(record.value)).slice(0, 16)];
  }

  const data = parseExactJson(json);
  const key = (...paths: readonly string[]): string =>
    paths
      .map((path) => at(data, ...path.split(".")))
      .filter((part) => (typeof part === "string" ? part !== "" : part === true))
      .join("/");

  if (type === "ConfigEntry") {
    return [textAt(data, "Entry", "Kind"), key("Entry.Name") || key("Entry.Kind"), key("Entry.Namespace")];
  }
  if (type === "Register") {
    if (key("Service.ID") !== "") return ["service", key("PeerName", "Node", "Service.ID")];
    if (key("Check.CheckID") !== "") return ["check", key("PeerName", "Node", "Check.CheckID")];
    return ["node", key("PeerName", "Node")];
  }

  const [kind = type, ...fields] = identities[type] ?? [];
  return [kind, key(...fields) || kind];
}

/** Counts, by the name of their type, the records that have a schema and do not match it. */
export function countUnreadable(items: StateItems): ReadonlyMap<string, number> {
  const counts = new Map<string, number>();
  for (const [kind, records] of items) {
    const [first] = records.values();
    if (first === undefined || kind !== `record-${first.type}`) continue;
    const type = recordTypeName(first.type);
    if (type in identities || type === "ConfigEntry") counts.set(type, records.size);
  }
  return counts;
}

/** Throws `DecodeError`. */
export function kvEntryOf({ value }: RawRecord): DirEntry {
  return DirEntry.decode(new MsgpackReader(value));
}

export function isUtf8Key(key: ByteString): boolean {
  return utf8ByteString(displayText(key)) === key;
}

/** Escapes the bytes of a key that is not UTF-8: replacement characters would merge different keys. */
function keyText(key: ByteString): string {
  if (isUtf8Key(key)) return displayText(key);
  return key.replaceAll(/[\u0080-\u00ff]/gu, (byte) => `\\x${bytesToHex(bytesOf(byte as ByteString))}`);
}

/** Returns an item in the shape of the HTTP API. Throws `DecodeError` for a record without a schema. */
export function fieldsOf(record: RawRecord): JsonRecord {
  const { name, json, hasSchema } = renderRecord(record);
  if (!hasSchema) throw new DecodeError(`a record of the type ${name} cannot be decoded`);
  const data = parseExactJson(json) as JsonRecord;
  if (name === "ConfigEntry") return data["Entry"] as JsonRecord;
  // The progress changes with each copied key.
  if (name === "Mirror") return without(data, ["Progress", "Feeds"]);
  if (name !== "Register") return data;
  // The record of a service or check may repeat its node.
  return (data["Service"] ?? data["Check"] ?? data) as JsonRecord;
}
