/** Reads what precedes the first damage in a log that does not open. */
import { existsSync } from "node:fs";
import { join } from "node:path";
import { DecodeError } from "../../lib/errors.ts";
import { logIndex, term } from "../../domain/log-index.ts";
import { isDamage } from "../../lib/errors/storage-error.ts";
import type { Entry, SnapshotEnd } from "../../raft/core/entry.ts";
import type { EntryCodec } from "../../raft/node/log-store.ts";
import { createJournalFiles, openJournalFiles } from "./journal-file.ts";
import { intactCommits } from "./journal.ts";
import { TableFile, tableName } from "./log-table.ts";
import { boundsAfter } from "./plan.ts";
import { LogTail } from "./tail.ts";

export interface SalvagedLog {
  /** The highest term that the readable parts show. */
  readonly term: number;
  /** Contiguous from the snapshot on. */
  readonly entries: readonly Entry[];
}

/** Returns the intact entries after `snapshot` of the log in `path`. Creates journal files that are missing. */
export function salvageLog(path: string, snapshot: SnapshotEnd | undefined, codec: EntryCodec): SalvagedLog {
  const after = snapshot ?? { index: logIndex(0), term: term(0) };
  const entries: Entry[] = [];
  let highestTerm: number = after.term;
  let file: TableFile | undefined;
  try {
    if (!existsSync(join(path, tableName))) return { term: highestTerm, entries };
    file = new TableFile(join(path, tableName));
    const tail = replayJournal(path, file, codec);
    highestTerm = Math.max(highestTerm, tail.hardState.term);
    const { firstIndex, lastIndex } = tail.bounds;
    const stored = firstIndex > after.index + 1 ? [] : file.read(after.index + 1, tail.firstHeld - 1);
    for (const encoded of stored) {
      const entry = codec.decode(encoded);
      if (entry.index !== after.index + entries.length + 1) return { term: highestTerm, entries };
      entries.push(entry);
    }
    for (let index = after.index + entries.length + 1; index <= lastIndex; index += 1) {
      const entry = tail.entry(index);
      if (entry === undefined) break;
      entries.push(entry);
    }
  } catch (error) {
    if (!isDamage(error) && !(error instanceof DecodeError)) throw error;
  } finally {
    file?.close();
  }
  return { term: highestTerm, entries };
}

function replayJournal(path: string, { state }: TableFile, codec: EntryCodec): LogTail {
  const tail = new LogTail(state);
  const { nonce, movedThrough } = state;
  if (nonce === undefined) return tail;
  createJournalFiles(path, { replaces: false });
  const files = openJournalFiles(path);
  try {
    for (const one of intactCommits({ files, path, nonce, movedThrough, acknowledged: 0, codec })) {
      if (boundsAfter(tail.bounds, one.commit) === undefined) break;
      tail.add(one);
    }
    return tail;
  } finally {
    for (const file of files) file.close();
  }
}
