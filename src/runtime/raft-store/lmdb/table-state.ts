/** Decodes the table `conf` of `data.mdb`: plain keys, or since data format 7 one record of a CRC-32 and JSON. */
import { DecodeError } from "../../../lib/errors.ts";
import { logIndex, term } from "../../../domain/log-index.ts";
import type { HardState } from "../../../raft/core/entry.ts";
import { refuseNewerFormat } from "../../data/data-format.ts";
import { withoutChecksum } from "../checksum.ts";
import type { LogBounds } from "../segments/layout.ts";

const stateKey = "CurrentTerm";

const fromUtf8 = new TextDecoder();

export interface TableState extends LogBounds {
  readonly hardState: HardState;
  /** Sequence of the newest commit moved from the journal, or 0. */
  readonly movedThrough: number;
  /** Identifies this store's journal records and entries. Absent if it never had a journal. */
  readonly nonce: Uint8Array | undefined;
}

interface StateJson extends Omit<TableState, "nonce"> {
  readonly format: number;
  readonly nonce?: readonly number[];
}

/** Returns `undefined` for formats 1 to 6. Throws `DecodeError`, or `DataDirError` for a newer format. */
export function decodeTableState(
  conf: ReadonlyMap<string, Uint8Array>,
  file: string,
): TableState | undefined {
  const record = conf.get(stateKey);
  if (record === undefined || record.length === 8) return undefined;
  const text = withoutChecksum(record);
  if (text === undefined) throw new DecodeError("the checksum of its term and vote does not match");
  const { format, nonce, hardState, ...rest } = JSON.parse(fromUtf8.decode(text)) as StateJson;
  refuseNewerFormat(format, file);
  if (nonce === undefined) throw new DecodeError("it is the stub of a log whose manifest is missing");
  return {
    ...rest,
    hardState: { ...hardState, votedFor: hardState.votedFor },
    nonce: Uint8Array.from(nonce),
  };
}

/** Decodes the keys of formats 1 to 6. `keys` are those of the entries, in order. Throws `DecodeError`. */
export function decodeEarlierState(
  conf: ReadonlyMap<string, Uint8Array>,
  keys: Iterable<number>,
): TableState {
  const number = (key: string): number => {
    const bytes = conf.get(key) ?? new Uint8Array(8);
    const value =
      bytes.length === 8 ? Number(new DataView(bytes.buffer, bytes.byteOffset).getBigUint64(0)) : -1;
    if (value < 0 || !Number.isSafeInteger(value)) throw new DecodeError(`${key} is not a number of 8 bytes`);
    return value;
  };

  const base = number("LogBase");
  let first: number | undefined;
  let last = base;
  for (const key of keys) {
    if (!Number.isSafeInteger(key) || (first === undefined ? key <= base : key !== last + 1)) {
      throw new DecodeError(`entry ${key} follows entry ${last}`);
    }
    first ??= key;
    last = key;
  }

  const current = number(stateKey);
  // A vote from an older term stays stored.
  const vote = number("LastVoteTerm") === current ? conf.get("LastVoteCand") : undefined;
  return {
    hardState: { term: term(current), votedFor: vote === undefined ? undefined : fromUtf8.decode(vote) },
    firstIndex: logIndex(first ?? base + 1),
    lastIndex: logIndex(last),
    movedThrough: number("JournalMovedThrough"),
    nonce: conf.get("JournalNonce"),
  };
}
