/** The union of all config entry kinds, and its wire encoding. Source: protocol reference, RPC section 7. */
import { DecodeError } from "../../../lib/errors.ts";
import type { MsgpackReader } from "../../msgpack/reader.ts";
import type { AddedField, MsgpackWriter } from "../../msgpack/writer.ts";
import { encodeMsgpack, isJsonArray, type Codec, type JsonValue } from "../../schema/codec.ts";
import { Encoded } from "../../schema/encoded.ts";
import { str } from "../../schema/scalars.ts";
import { struct, type StructCodec } from "../../schema/struct.ts";
import { ProxyDefaults, ServiceDefaults } from "./defaults.ts";
import { otelExtension } from "./extensions.ts";
import type { KindRow } from "./kind-row.ts";
import { kindRows } from "./kinds.ts";

type Rows = typeof kindRows;
export type ConfigKind = keyof Rows;
export type ConfigEntry = Rows[ConfigKind]["struct"]["zero"];

/** The kinds whose rows have these values. */
export type KindWith<Columns> = { [K in ConfigKind]: Rows[K] extends Columns ? K : never }[ConfigKind];

export const configKinds = Object.keys(kindRows) as readonly ConfigKind[];

export function isConfigKind(kind: string): kind is ConfigKind {
  return Object.hasOwn(kindRows, kind);
}

/** Returns a kind's row; its functions must be given entries of that kind only. */
export function rowOfKind(kind: ConfigKind): KindRow<ConfigEntry> {
  return kindRows[kind] as unknown as KindRow<ConfigEntry>;
}

export function codecOfKind(kind: ConfigKind): StructCodec<ConfigEntry> {
  return rowOfKind(kind).struct;
}

/** The structs of all kinds. */
export const configStructs: readonly Codec<unknown>[] = configKinds.map(codecOfKind);

type RoutingKind = KindWith<{ chain: { role: "routing" } }>;

/** Tests for a kind that sends a service's requests to other services. */
export function isRoutingKind(kind: string): kind is RoutingKind {
  return isConfigKind(kind) && rowOfKind(kind).chain.role === "routing";
}

export const routingKinds: readonly RoutingKind[] = configKinds.filter(isRoutingKind);

/** Tests for a kind with a `Status`, which only the leader writes. */
export function hasStatus(kind: string): boolean {
  return isConfigKind(kind) && codecOfKind(kind).fieldNames.includes("Status");
}

/** Creates an entry with zero values. The `mesh` entry has no name. */
export function emptyEntry(kind: ConfigKind, Name: string, Namespace = ""): ConfigEntry {
  return codecOfKind(kind).make(kind === "mesh" ? { Namespace } : { Name, Namespace });
}

/** Returns the name under which an entry is stored. */
export function nameOfEntry(entry: ConfigEntry): string {
  return entry.Kind === "mesh" ? "mesh" : entry.Name;
}

/** Decodes an entry of a known kind. `proxy-defaults` is nested in a byte string. */
function decodeEntry(reader: MsgpackReader, kind: string): ConfigEntry {
  if (!isConfigKind(kind)) throw new DecodeError(`invalid config entry kind: ${kind}`);
  const codec = codecOfKind(kind);
  if (kind !== "proxy-defaults") return codec.decode(reader);
  const entry = ProxyDefaults.decode(reader.embedded());
  if (reader.origin !== "stored" && hasNullItem(entry.Config)) {
    throw new DecodeError(
      "a list in the Config of proxy-defaults holds null, which Consul's servers cannot read",
    );
  }
  return entry;
}

/** Consul 1.16 walks this one `Config` while it decodes a log entry, and panics at a list item that is nil. */
function hasNullItem(value: JsonValue): boolean {
  if (value === null || typeof value !== "object") return false;
  return (isJsonArray(value) && value.includes(null)) || Object.values(value).some(hasNullItem);
}

/** Tests for a kind that Consul 1.16 lacks. Its servers panic at a command 22 with such a kind. */
export function isAddedKind(kind: string): boolean {
  return kind === "file-system-certificate";
}

/** Finds a kind or value that Consul 1.16 lacks. Added fields are found by their structs. */
function findAddedValue(entry: ConfigEntry): AddedField | undefined {
  const listeners = entry.Kind === "api-gateway" ? (entry.Listeners ?? []) : [];
  const kind = [entry, ...listeners.flatMap(({ TLS }) => TLS.Certificates ?? [])].find(({ Kind }) =>
    isAddedKind(Kind),
  );
  if (kind !== undefined) return { noun: "kind", name: kind.Kind, since: "1.19" };
  const listener = listeners.find(({ Protocol }) => Protocol === "http2" || Protocol === "grpc");
  if (listener !== undefined) return { noun: "listener protocol", name: listener.Protocol, since: "2.1" };
  const extensions = "EnvoyExtensions" in entry ? (entry.EnvoyExtensions ?? []) : [];
  if (!extensions.some(({ Name }) => Name === otelExtension)) return undefined;
  return { noun: "extension", name: otelExtension, since: "1.17" };
}

/** Creates an entry codec. Decoding takes the kind from `kind`, encoding from the entry. */
const entryOf = (kind: (reader: MsgpackReader) => string): Codec<ConfigEntry> => ({
  zero: ServiceDefaults.zero,
  isEmpty: () => false,
  encode: (writer, entry) => {
    const codec = codecOfKind(entry.Kind);
    writer.recordAddition(findAddedValue(entry));
    if (entry.Kind === "proxy-defaults") writer.bytes(encodeMsgpack(codec, entry, writer));
    else codec.encode(writer, entry);
  },
  decode: (reader) => decodeEntry(reader, kind(reader)),
  json: (entry) => codecOfKind(entry.Kind).json(entry),
  fromJson: (value, path) => ServiceDefaults.fromJson(value, path),
});

const KindFields = struct("ConfigEntry", { Kind: str, Name: str });

/**
 * Reads the kind of the next entry without consuming it. Only `proxy-defaults` is a byte string. Two storable kinds
 * have no `Kind` on the wire, and of these `mesh` has no name either.
 */
function peekKind(reader: MsgpackReader): string {
  if (reader.peek() !== "map") return "proxy-defaults";
  const { place } = reader;
  const fields = new Encoded(KindFields, reader.unread());
  reader.moveTo(place);
  return fields.get("Kind") || (fields.get("Name") === "" ? "mesh" : "exported-services");
}

/** For entries that no header precedes, as in the list of all kinds. */
export const AnyConfigEntry = entryOf(peekKind);

/** Creates a codec for a value nested in a byte string, typically after a header that gives its kind. */
export function wrapped<T>(
  zero: T,
  write: (value: T, outer: MsgpackWriter) => readonly Uint8Array[],
  read: (reader: MsgpackReader) => T,
): Codec<T> {
  return {
    zero,
    isEmpty: () => false,
    encode: (writer, value) => writer.bytes(Buffer.concat(write(value, writer))),
    decode: (reader) => read(reader.embedded()),
    json: () => "{}",
    fromJson: () => zero,
  };
}

export function entryCodec(kind: string): Codec<ConfigEntry> {
  return entryOf(() => kind);
}
