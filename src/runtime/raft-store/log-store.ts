/** Opens the directory `raft/log`: locks it, and opens the store in it. */
import { join } from "node:path";
import type { Log } from "../../lib/log.ts";
import { term } from "../../domain/log-index.ts";
import { StorageError } from "../../lib/errors/storage-error.ts";
import type { HardState } from "../../raft/core/entry.ts";
import type { EntryCodec, LogStore } from "../../raft/node/log-store.ts";
import { DataDirError } from "../data/data-dir.ts";
import { lockFile } from "./dir-lock.ts";
import { EndMarkerFile, readEndMarker } from "./end-marker.ts";
import { toLogStoreError } from "./error.ts";
import { diskFolder, type LogFolder } from "./log-folder.ts";
import { openLog, segmentBytesDefault } from "./open-log.ts";
import { SegmentStore } from "./segments/segment-store.ts";

const checkpointRetryMs = 1_000;

export interface LogStoreOptions {
  /** Directory for this process's exclusive use. Created if absent. */
  readonly path: string;
  readonly codec: EntryCodec;
  readonly log: Log;
  /** The hard state of a store that this call creates. */
  readonly initial?: HardState;
  /** Size at which a segment is full. For tests. */
  readonly segmentBytes?: number;
}

/**
 * Opens or creates a store. Rejects with `StorageError`: locked, read-only, full, corrupt or failed. Rejects with
 * `DataDirError` for a newer format. Entries are verified when they are read.
 */
export async function openLogStore(options: LogStoreOptions): Promise<LogStore> {
  const { path, log } = options;
  try {
    const folder = diskFolder(path);
    await folder.ensureExists();

    const lock = await lockFile(join(path, "process.lock"));
    if (lock.kind === "held") {
      throw new StorageError(
        "locked",
        `another process uses the raft log in ${path}: is an agent running on this data directory?`,
      );
    }
    if (lock.kind === "unsupported") {
      log.warn("this runtime has no file locks: only the pid in proconsul.lock keeps a second agent out", {
        path,
      });
    }

    const release = lock.kind === "locked" ? lock.release : (): void => undefined;
    try {
      return await openOnDisk(folder, options, release);
    } catch (error) {
      release();
      throw error;
    }
  } catch (error) {
    throw error instanceof DataDirError ? error : toLogStoreError(error, path);
  }
}

async function openOnDisk(
  folder: LogFolder,
  options: LogStoreOptions,
  release: () => void,
): Promise<LogStore> {
  const {
    path,
    log,
    initial = { term: term(0), votedFor: undefined },
    segmentBytes = segmentBytesDefault,
  } = options;
  const marker = readEndMarker(path);
  const stored = await openLog({ ...options, folder, initial, segmentBytes, acknowledged: marker?.sequence });
  let markWriter: EndMarkerFile | undefined;
  try {
    markWriter = new EndMarkerFile(path);
    await folder.sync();
    return new SegmentStore(stored, { log, marker, markWriter, retryMs: checkpointRetryMs, release });
  } catch (error) {
    stored.files.close();
    await markWriter?.close();
    throw error;
  }
}
