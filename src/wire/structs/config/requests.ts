/** Requests and responses of the `ConfigEntry.*` RPCs. Source: protocol reference, RPC section 7. */
import type { MsgpackReader } from "../../msgpack/reader.ts";
import { encodeMsgpack, type Infer } from "../../schema/codec.ts";
import { list } from "../../schema/collections.ts";
import { bool, int, str } from "../../schema/scalars.ts";
import { field, struct, type StructCodec } from "../../schema/struct.ts";
import { queryMeta, queryOptions } from "../common.ts";
import { ServiceDefaults } from "./defaults.ts";
import { AnyConfigEntry, entryCodec, wrapped, type ConfigEntry } from "./entry.ts";
import { stampMember, type Stamped } from "../activity/records.ts";

interface ConfigEntryRequestFields extends Stamped<object> {
  readonly Datacenter: string;
  readonly Entry: ConfigEntry;
  readonly Op: string;
  readonly Token: string;
}

const requestOf = (kind: string): StructCodec<ConfigEntryRequestFields> =>
  struct("ConfigEntryRequest", {
    Datacenter: str,
    Entry: entryCodec(kind),
    Op: str,
    Token: str,
    ...stampMember,
  });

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
function encodeNamed(entry: ConfigEntry): readonly Uint8Array[] {
  return [encodeMsgpack(str, entry.Kind), encodeMsgpack(AnyConfigEntry, entry)];
}

function decodeNamed(reader: MsgpackReader): ConfigEntry | null {
  const kind = str.decode(reader);
  return kind === "" ? null : entryCodec(kind).decode(reader);
}

export const ConfigEntryResponse = wrapped<QueryMeta & { readonly Entry: ConfigEntry | null }>(
  { ...QueryMeta.zero, Entry: null },
  (reply) => [
    ...(reply.Entry === null ? [encodeMsgpack(str, "")] : encodeNamed(reply.Entry)),
    encodeMsgpack(QueryMeta, reply),
  ],
  (reader) => ({ Entry: decodeNamed(reader), ...QueryMeta.decode(reader) }),
);

interface EntriesOfKind extends QueryMeta {
  readonly Kind: string;
  readonly Entries: readonly ConfigEntry[] | null;
}

const entriesOf = (kind: string): StructCodec<EntriesOfKind> =>
  struct("IndexedConfigEntries", { Kind: str, Entries: list(entryCodec(kind)), ...queryMeta });

export const IndexedConfigEntries = wrapped<EntriesOfKind>(
  { ...QueryMeta.zero, Kind: "", Entries: null },
  (reply) => [
    encodeMsgpack(int, reply.Entries?.length ?? 0),
    encodeMsgpack(str, reply.Kind),
    encodeMsgpack(entriesOf(reply.Kind), reply),
  ],
  (reader) => {
    int.decode(reader);
    return entriesOf(str.decode(reader)).decode(reader);
  },
);

export const IndexedGenericConfigEntries = wrapped<QueryMeta & { readonly Entries: readonly ConfigEntry[] }>(
  { ...QueryMeta.zero, Entries: [] },
  (reply) => [
    encodeMsgpack(int, reply.Entries.length),
    ...reply.Entries.flatMap(encodeNamed),
    encodeMsgpack(QueryMeta, reply),
  ],
  (reader) => {
    const count = int.decode(reader);
    const Entries: ConfigEntry[] = [];
    for (let at = 0; at < count; at += 1) {
      const entry = decodeNamed(reader);
      if (entry !== null) Entries.push(entry);
    }
    return { Entries, ...QueryMeta.decode(reader) };
  },
);

export const ConfigEntryDeleteResponse = struct("ConfigEntryDeleteResponse", { Deleted: bool });
