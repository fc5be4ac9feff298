/**
 * Reads records back from a file.
 *
 * A scan goes on while sequences are consecutive and checksums match. It ends at a torn record, which was never
 * acknowledged, or at a stale one from an earlier use of the file, which has a lower sequence. A newer record beyond
 * that point means that an acknowledged one is damaged.
 */
import { DecodeError } from "../../../lib/errors.ts";
import { isDamage, type StorageError } from "../../../lib/errors/storage-error.ts";
import type { EntryCodec } from "../../../raft/node/log-store.ts";
import { toDamage } from "../error.ts";
import type { LogFile } from "../log-folder.ts";
import {
  blockBytes,
  decodeRecord,
  decodeRecordHead,
  isIntact,
  roundUpToBlocks,
  type LoggedCommit,
  type RecordHead,
} from "./record.ts";

/** Read size when scanning for newer records. */
const scanBytes = 1_048_576;

export interface RecordFormat {
  readonly nonce: Uint8Array;
  readonly codec: EntryCodec;
}

export type ReadableFile = Pick<LogFile, "path" | "size" | "read">;

interface FilePosition {
  readonly file: ReadableFile;
  readonly start: number;
}

interface StoredRecord extends FilePosition {
  readonly head: RecordHead;
  readonly bytes: Uint8Array;
  /** Offset after its padding. */
  readonly end: number;
}

/** Yields the intact records from a position until `end`, while their sequences are consecutive. */
export function* consecutiveRecords(
  { file, start }: FilePosition,
  nonce: Uint8Array,
  end = file.size,
): Generator<StoredRecord> {
  let previous: number | undefined;
  for (let at = start; at < end;) {
    const found = readRecord({ file, start: at }, nonce);
    if (found === undefined || (previous !== undefined && found.head.sequence !== previous + 1)) return;
    yield found;
    previous = found.head.sequence;
    at = found.end;
  }
}

/** Returns a view of a file that has read a range with one system call, instead of one or two for each record. */
export function withReadAhead(file: ReadableFile, start: number, end: number): ReadableFile {
  let bytes: Uint8Array;
  try {
    bytes = file.read(start, end - start);
  } catch {
    // Reading each record finds the unreadable block, and reports its error.
    return file;
  }
  return {
    path: file.path,
    size: file.size,
    read: (at, length) =>
      at >= start && at + length <= start + bytes.length
        ? bytes.subarray(at - start, at - start + length)
        : file.read(at, length),
  };
}

export interface Replay extends RecordFormat {
  /** In the order in which they were written. */
  readonly from: readonly FilePosition[];
  /** Sequence of the last commit that the caller has. */
  readonly after: number;
  /** A sequence that the store is known to have reached, which tells damage of the last records from a torn write. */
  readonly acknowledged: number;
  /** Applies the next commit. Throws `DecodeError` if it does not continue the log. */
  apply(commit: LoggedCommit, record: StoredRecord): void;
}

/** Applies the commits up to the end of the journal or the first damage, which it returns. Changes no file. */
export function replayJournal(replay: Replay): StorageError | undefined {
  const { from, nonce, codec, acknowledged } = replay;
  let sequence = replay.after;
  const paths = from.map(({ file }) => file.path).join(" or ");
  let path = paths;

  try {
    for (const position of from) {
      path = position.file.path;
      for (const record of consecutiveRecords(position, nonce)) {
        if (record.head.sequence !== sequence + 1) continue;
        replay.apply(decodeRecord(record.bytes, record.head, codec), record);
        sequence += 1;
      }
    }

    path = paths;
    if (acknowledged > sequence || from.some((position) => hasLaterRecord(position, nonce, sequence))) {
      throw new DecodeError(`the acknowledged commit ${sequence + 1} cannot be read`);
    }
    return undefined;
  } catch (error) {
    const damage = toDamage(error, path);
    if (!isDamage(damage)) throw damage;
    return damage;
  }
}

function readRecord({ file, start }: FilePosition, nonce: Uint8Array): StoredRecord | undefined {
  const block = file.read(start, blockBytes);
  const head = decodeRecordHead(block, nonce);
  if (head === undefined || head.length > file.size - start) return undefined;
  const bytes = head.length <= block.length ? block.subarray(0, head.length) : file.read(start, head.length);
  return isIntact(bytes, head)
    ? { file, start, head, bytes, end: start + roundUpToBlocks(head.length) }
    : undefined;
}

/** Looks at every block from the position on. */
function hasLaterRecord({ file, start }: FilePosition, nonce: Uint8Array, sequence: number): boolean {
  for (let at = start; at < file.size; at += scanBytes) {
    const bytes = file.read(at, scanBytes);
    for (let block = 0; block < bytes.length; block += blockBytes) {
      const found = decodeRecordHead(bytes.subarray(block, block + blockBytes), nonce)?.sequence ?? 0;
      if (found > sequence && readRecord({ file, start: at + block }, nonce) !== undefined) return true;
    }
  }
  return false;
}
