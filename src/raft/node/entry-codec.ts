/** Encodes entries for the disk and the wire as hashicorp/raft's `Log` struct. Source: protocol/raft.md §2, §5. */
import { DecodeError } from "../../lib/errors.ts";
import { logIndex, term } from "../../domain/log-index.ts";
import type { MsgpackWriter } from "../../wire/msgpack/writer.ts";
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

const noBytes = new Uint8Array(0);

/** Converts an entry to the wire struct. Empty data becomes nil, as in Consul. */
function toLogStruct(entry: Entry): LogStruct {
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

export function encodeEntry(writer: MsgpackWriter, entry: Entry): void {
  logStruct.encode(writer, toLogStruct(entry));
}

/** Decodes one entry; `data` aliases `encoded`. Throws `DecodeError`. */
export function decodeEntry(encoded: Uint8Array): Entry {
  const log = decodeMsgpack(logStruct, encoded);
  if (log.Index === 0) throw new DecodeError("raft: a log entry without an index");
  return fromLogStruct(log);
}

/** Entry codec for log stores, in hashicorp/raft's format. */
export const entryCodec: EntryCodec = { encode: encodeEntry, decode: decodeEntry };
