/** Requests and responses of the `ConfigEntry.*` RPCs. Source: protocol reference, RPC section 7. */
import { once } from "../../../lib/once.ts";
import type { Collector, MsgpackReader } from "../../msgpack/reader.ts";
import { MsgpackWriter } from "../../msgpack/writer.ts";
import { encodeMsgpack, type Codec, type Infer } from "../../schema/codec.ts";
import { list, writeElements } from "../../schema/collections.ts";
import { bool, int, str } from "../../schema/scalars.ts";
import { field, struct, type StructCodec } from "../../schema/struct.ts";
import { queryMeta, queryOptions } from "../common.ts";
import { ServiceDefaults } from "./defaults.ts";
import { AnyConfigEntry, configKinds, entryCodec, wrapped, type ConfigEntry } from "./entry.ts";
import { stampMember, type Stamped } from "../activity/records.ts";

interface ConfigEntryRequestFields extends Stamped<object> {
  readonly Datacenter: string;
  readonly Entry: ConfigEntry;
  readonly Op: string;
  readonly Token: string;
}

/**
 * Declares a struct once for each kind, since its first use compiles code. An unknown kind fails at its first entry.
 */
function perKind<T>(declare: (kind: string) => T): (kind: string) => T {
  const known = new Map<string, () => T>(configKinds.map((kind) => [kind, once(() => declare(kind))]));
  return (kind) => known.get(kind)?.() ?? declare(kind);
}

const requestOf = perKind((kind: string): StructCodec<ConfigEntryRequestFields> =>
  struct("ConfigEntryRequest", {
    Datacenter: str,
    Entry: entryCodec(kind),
    Op: str,
    Token: str,
    ...stampMember,
  }),
);

/** Also log command 22. */
export const ConfigEntryRequest = wrapped<ConfigEntryRequestFields>(
  { Datacenter: "", Entry: ServiceDefaults.zero, Op: "", Token: "" },
  (request, outer) => [
    encodeMsgpack(str, request.Entry.Kind),
    encodeMsgpack(requestOf(request.Entry.Kind), request, outer),
  ],
  (reader) => requestOf(str.decode(reader)).decode(reader),
);
export type ConfigEntryRequest = ConfigEntryRequestFields;

export const ConfigEntryQuery = struct("ConfigEntryQuery", {
  Kind: str,
  Name: str,
  /** `ns=*`: lists all namespaces, or reads the intentions of the wildcard namespace. */
  AllNamespaces: field(bool, { omitEmptyWire: true }),
  Datacenter: str,
  ...queryOptions,
});
export const ConfigEntryListAllRequest = struct("ConfigEntryListAllRequest", {
  Kinds: list(str),
  Datacenter: str,
  ...queryOptions,
});

const QueryMeta = struct("QueryMeta", queryMeta);
type QueryMeta = Infer<typeof QueryMeta>;

/** Encodes an entry preceded by its kind. */
const namedEntry = {
  encode: (writer: MsgpackWriter, entry: ConfigEntry): void => {
    str.encode(writer, entry.Kind);
    AnyConfigEntry.encode(writer, entry);
  },
};

function decodeNamed(reader: MsgpackReader): ConfigEntry | null {
  const kind = str.decode(reader);
  return kind === "" ? null : entryCodec(kind).decode(reader);
}

export const ConfigEntryResponse = wrapped<QueryMeta & { readonly Entry: ConfigEntry | null }>(
  { ...QueryMeta.zero, Entry: null },
  (reply) => [
    reply.Entry === null ? encodeMsgpack(str, "") : encodeMsgpack(namedEntry, reply.Entry),
    encodeMsgpack(QueryMeta, reply),
  ],
  (reader) => ({ Entry: decodeNamed(reader), ...QueryMeta.decode(reader) }),
);

interface EntriesOfKind extends QueryMeta {
  readonly Kind: string;
  readonly Entries: readonly ConfigEntry[] | null;
}

const declareEntries = (entry: Codec<ConfigEntry>): StructCodec<EntriesOfKind> =>
  struct("IndexedConfigEntries", { Kind: str, Entries: list(entry), ...queryMeta });
const entriesOfOneKind = perKind((kind) => declareEntries(entryCodec(kind)));
const entriesOfAllKinds = once(() => declareEntries(AnyConfigEntry));

/** The kind "" lists all kinds. */
const entriesOf = (kind: string): StructCodec<EntriesOfKind> =>
  kind === "" ? entriesOfAllKinds() : entriesOfOneKind(kind);

/** Like `wrapped`, for a reply whose many or large entries can be encoded in time slices. */
function wrappedEntries<T extends Pick<EntriesOfKind, "Entries">>(
  zero: T,
  encode: (writer: MsgpackWriter, reply: T) => void,
  read: (reader: MsgpackReader) => T,
): Codec<T> {
  const whole = wrapped(zero, (reply) => [encodeMsgpack({ encode }, reply)], read);
  return {
    ...whole,
    encode: (writer, reply) => {
      const { omittedLists, length: at } = writer;
      if (omittedLists === undefined) return whole.encode(writer, reply);
      const inner = new MsgpackWriter();
      inner.omittedLists = [];
      encode(inner, reply);
      const bytes = inner.take();
      if (inner.omittedLists.length === 0) writer.bytes(bytes);
      else omittedLists.push({ at, isSparse: false, isEmbedded: true, elements: [reply], codec: { encode } });
    },
  };
}

export const IndexedConfigEntries = wrappedEntries<EntriesOfKind>(
  { ...QueryMeta.zero, Kind: "", Entries: null },
  (writer, reply) => {
    int.encode(writer, reply.Entries?.length ?? 0);
    str.encode(writer, reply.Kind);
    entriesOf(reply.Kind).encode(writer, reply);
  },
  (reader) => {
    int.decode(reader);
    return entriesOf(str.decode(reader)).decode(reader);
  },
);

const namedEntries: Collector<ConfigEntry[]> = {
  create: () => [],
  readNext: (reader, entries) => {
    const entry = decodeNamed(reader);
    if (entry !== null) entries.push(entry);
  },
};

export const IndexedGenericConfigEntries = wrappedEntries<
  QueryMeta & { readonly Entries: readonly ConfigEntry[] }
>(
  { ...QueryMeta.zero, Entries: [] },
  (writer, reply) => {
    int.encode(writer, reply.Entries.length);
    writeElements(writer, reply.Entries, namedEntry);
    QueryMeta.encode(writer, reply);
  },
  (reader) => {
    const count = int.decode(reader);
    const Entries =
      reader.interceptElements?.(reader, count, namedEntries) ?? reader.collect(count, namedEntries);
    return { Entries, ...QueryMeta.decode(reader) };
  },
);

export const ConfigEntryDeleteResponse = struct("ConfigEntryDeleteResponse", { Deleted: bool });
