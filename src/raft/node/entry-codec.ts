/** Encodes entries for the disk and the wire as hashicorp/raft's `Log` struct. Source: protocol/raft.md §2, §5. */
import { DecodeError } from "../../lib/errors.ts";
import { logIndex, term } from "../../domain/log-index.ts";
import { MsgpackWriter } from "../../wire/msgpack/writer.ts";
import { decodeMsgpack, type Infer } from "../../wire/schema/codec.ts";
import { bytes, counter } from "../../wire/schema/scalars.ts";
import { struct } from "../../wire/schema/struct.ts";
import type { Entry } from "../core/entry.ts";
import type { EntryCodec } from "./log-store.ts";

/** The `AppendedAt` field of later versions is skipped when decoding. */
export const logStruct = struct("Log", {
  Data: bytes,
  Extensions: bytes,
  Index: counter,
  Term: counter,
  Type: counter,
});
export type LogStruct = Infer<typeof logStruct>;

/** Maximum encoding overhead of an entry without extensions. */
const logOverheadBytes = 96;
const noBytes = new Uint8Array(0);

/** Converts an entry to the wire struct. Empty data becomes nil, as in Consul. */
export function toLogStruct(entry: Entry): LogStruct {
  return {
    Data: entry.data.length === 0 ? null : entry.data,
    Extensions: entry.extensions === undefined || entry.extensions.length === 0 ? null : entry.extensions,
    Index: entry.index,
    Term: entry.term,
    Type: entry.type,
  };
}

/** Converts the wire struct to an entry. `data` aliases the decoded buffer. */
export function fromLogStruct(log: LogStruct): Entry {
  const entry = {
    index: logIndex(log.Index),
    term: term(log.Term),
    type: log.Type,
    data: log.Data ?? noBytes,
  };
  return log.Extensions === null || log.Extensions.length === 0
    ? entry
    : { ...entry, extensions: log.Extensions };
}

/** Encodes entries as MessagePack into one shared buffer, because an allocation per entry would dominate the cost. */
export function encodeEntries(entries: readonly Entry[]): readonly Uint8Array[] {
  const room = entries.reduce((sum, entry) => sum + entry.data.length + logOverheadBytes, 0);
  const writer = new MsgpackWriter(room);
  const ends = entries.map((entry) => {
    logStruct.encode(writer, toLogStruct(entry));
    return writer.length;
  });
  const all = writer.take();
  // A view makes the runtime move a small array into a buffer of its own.
  if (ends.length === 1) return [all];
  return ends.map((end, at) => all.subarray(ends[at - 1] ?? 0, end));
}

/** Decodes one entry; `data` aliases `encoded`. Throws `DecodeError`. */
export function decodeEntry(encoded: Uint8Array): Entry {
  const log = decodeMsgpack(logStruct, encoded);
  if (log.Index === 0) throw new DecodeError("raft: a log entry without an index");
  return fromLogStruct(log);
}

/** Entry codec for log stores, in hashicorp/raft's format. */
export const entryCodec: EntryCodec = { encodeAll: encodeEntries, decode: decodeEntry };
