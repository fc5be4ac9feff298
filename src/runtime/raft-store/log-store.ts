/** Opens the directory `raft/log`: locks it, creates or migrates its files, and checks that they belong together. */
import { randomBytes } from "node:crypto";
import { mkdirSync, rmSync, statSync } from "node:fs";
import { dirname, join } from "node:path";
import { DecodeError } from "../../lib/errors.ts";
import type { Log } from "../../lib/log.ts";
import { term } from "../../domain/log-index.ts";
import { StorageError } from "../../lib/errors/storage-error.ts";
import type { HardState } from "../../raft/core/entry.ts";
import type { EntryCodec, LogStore } from "../../raft/node/log-store.ts";
import { DataDirError } from "../data/data-dir.ts";
import { syncPathNow } from "../data/sync.ts";
import { lockFile } from "./dir-lock.ts";
import { EndMarkerFile, readEndMarker, type EndMarker } from "./end-marker.ts";
import { toDamage, toLogStoreError } from "./error.ts";
import { createJournalFiles, journalNames, openJournalFiles, type JournalFiles } from "./journal-file.ts";
import { blockBytes, nonceBytes } from "./journal-record.ts";
import { openJournaledLogStore } from "./journaled-store.ts";
import { emptyTableState, LmdbLogTable, TableFile, tableName } from "./log-table.ts";

export interface LmdbLogStoreOptions {
  /** Directory for this process's exclusive use. Created if absent. */
  readonly path: string;
  readonly codec: EntryCodec;
  readonly log: Log;
  /** The hard state of a store that this call creates. */
  readonly initial?: HardState;
}

/**
 * Opens or creates a store. Rejects with `StorageError`: locked, read-only, full, corrupt or failed. Rejects with
 * `DataDirError` for a newer format. Entries are verified when they are read.
 */
export async function openLmdbLogStore(options: LmdbLogStoreOptions): Promise<LogStore> {
  const { path, log } = options;
  try {
    mkdirSync(path, { recursive: true, mode: 0o700 });
    const lock = await lockFile(join(path, "process.lock"));
    if (lock.kind === "held") {
      throw new StorageError(
        "locked",
        `another process uses the raft log in ${path}: is an agent running on this data directory?`,
      );
    }
    if (lock.kind === "unsupported")
      log.warn("this runtime has no file locks: only the pid in proconsul.lock keeps a second agent out", {
        path,
      });
    const release = lock.kind === "locked" ? lock.release : (): void => undefined;
    try {
      return await openOnDisk(options, release);
    } catch (error) {
      release();
      throw error;
    }
  } catch (error) {
    throw error instanceof DataDirError ? error : toLogStoreError(error, path);
  }
}

async function openOnDisk(options: LmdbLogStoreOptions, release: () => void): Promise<LogStore> {
  const { path } = options;
  const marker = readEndMarker(path);
  const table = await openTable(options, marker);
  let files: JournalFiles | undefined;
  let markWriter: EndMarkerFile | undefined;
  try {
    for (const file of journalNames.map((name) => join(path, name))) {
      const size = sizeOf(file);
      if (size < blockBytes)
        throw toDamage(new DecodeError(size < 0 ? "it is missing" : "it is cut short"), file);
    }
    files = openJournalFiles(path);
    markWriter = new EndMarkerFile(path);
    for (const directory of [path, dirname(path), dirname(dirname(path))]) syncPathNow(directory);
    const newFiles = (): JournalFiles => {
      createJournalFiles(path, { replaces: true });
      return openJournalFiles(path);
    };
    const { nonce } = table;
    return openJournaledLogStore({
      ...options,
      table,
      files,
      nonce,
      marker,
      markWriter,
      newFiles,
      release,
    });
  } catch (error) {
    for (const file of files ?? []) file.close();
    await markWriter?.close();
    await table.close();
    throw error;
  }
}

async function openTable(options: LmdbLogStoreOptions, marker: EndMarker | undefined): Promise<LmdbLogTable> {
  const { path, log, initial = { term: term(0), votedFor: undefined } } = options;
  const tablePath = join(path, tableName);
  const file = sizeOf(tablePath) > 0 ? new TableFile(tablePath) : undefined;
  if (file?.current !== undefined) return LmdbLogTable.adopt(file, file.current, marker?.fingerprint);
  try {
    // Both are written only once the table has a nonce.
    const wasUsed =
      marker !== undefined || journalNames.some((name) => sizeOf(join(path, name)) > blockBytes);
    if (file?.state.nonce === undefined && wasUsed)
      throw toDamage(new DecodeError("it is missing or empty, but its journal has been used"), tablePath);
    const nonce = file?.state.nonce ?? new Uint8Array(randomBytes(nonceBytes));
    createJournalFiles(path, { replaces: false });
    if (file === undefined) return await LmdbLogTable.create(path, emptyTableState(initial, nonce), []);
    const { firstIndex, lastIndex } = file.state;
    log.info("adding checksums to the raft log", { entries: lastIndex - firstIndex + 1, path });
    const table = await LmdbLogTable.create(path, { ...file.state, nonce }, file.read(firstIndex, lastIndex));
    rmSync(join(path, "lock.mdb"), { force: true });
    return table;
  } finally {
    file?.close();
  }
}

/** Returns −1 for a missing file. */
function sizeOf(file: string): number {
  return statSync(file, { throwIfNoEntry: false })?.size ?? -1;
}
