/** Reads the entries of an extent, and of a damaged one all that can still be read. */
import { DecodeError } from "../../../lib/errors.ts";
import { isDamage, type StorageError } from "../../../lib/errors/storage-error.ts";
import type { Entry } from "../../../raft/core/entry.ts";
import { toDamage } from "../error.ts";
import type { Extent } from "./layout.ts";
import { blockBytes, decodeRecord } from "./record.ts";
import { consecutiveRecords, withReadAhead, type ReadableFile, type RecordFormat } from "./scan.ts";

export interface ExtentContents {
  /** Contiguous, and end with the extent. All its entries, or else those after the last damage. */
  readonly entries: readonly Entry[];
  /** The entries before the first damage. An unreadable record may have replaced them, so only a salvage uses them. */
  readonly leading: readonly Entry[];
  readonly damage: StorageError | undefined;
}

interface Run {
  readonly entries: readonly Entry[];
  /** Offset after its last record. */
  readonly end: number;
  readonly error?: unknown;
}

/** Verifies each record. Throws only errors that mean no damage. */
export function readExtent(file: ReadableFile, extent: Extent, format: RecordFormat): ExtentContents {
  const { start, end, first, last } = extent;
  const isLast = (run: Run): boolean => run.end === end && run.entries.at(-1)?.index === last;
  const head = readRun(withReadAhead(file, start, end), extent, format);
  const leading = head.entries[0]?.index === first ? head.entries : [];
  if (isLast(head) && leading.length > 0) return { entries: leading, leading, damage: undefined };
  const problem = `the record at byte ${head.end}, with entries between ${first} and ${last}, cannot be read`;
  const damage = toDamage(head.error ?? new DecodeError(problem), file.path);
  if (!isDamage(damage)) throw damage;
  let run = head;
  for (let at = start; run.end < end && at < end; run = readRun(file, { ...extent, start: at }, format)) {
    at = Math.max(at, run.end) + blockBytes;
  }
  return { entries: isLast(run) ? run.entries : [], leading, damage };
}

function readRun(
  file: ReadableFile,
  { start, end, sequence, first, last }: Extent,
  { nonce, codec }: RecordFormat,
): Run {
  const entries: Entry[] = [];
  let reached = start;
  try {
    for (const record of consecutiveRecords({ file, start }, nonce, end)) {
      // A lost write leaves a record from an earlier use of the file.
      if (record.head.sequence < sequence) break;

      for (const change of decodeRecord(record.bytes, record.head, codec).changes) {
        for (const entry of change.entries) {
          if (entry.index < first || entry.index > last) continue;
          // An index that comes again follows a truncation.
          const position = entry.index - (entries[0]?.index ?? Infinity);
          if (position !== entries.length) {
            entries.length = position >= 0 && position < entries.length ? position : 0;
          }
          entries.push(entry);
        }
      }
      reached = record.end;
    }
    return { entries, end: reached };
  } catch (error) {
    return { entries, end: reached, error };
  }
}
