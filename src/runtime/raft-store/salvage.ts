/** Reads what precedes the first damage in a log that does not open. */
import { logIndex, term } from "../../domain/log-index.ts";
import { isDamage } from "../../lib/errors/storage-error.ts";
import type { Entry, SnapshotEnd } from "../../raft/core/entry.ts";
import type { EntryCodec } from "../../raft/node/log-store.ts";
import { LmdbLog } from "./lmdb/lmdb-log.ts";
import { hasStub, tableName } from "./lmdb/stub.ts";
import { diskFolder, type LogFolder } from "./log-folder.ts";
import { segmentBytesDefault } from "./open-log.ts";
import type { LogState } from "./segments/layout.ts";
import { listedSegments, manifestName, readManifest } from "./segments/manifest.ts";
import { SegmentFiles, segmentName } from "./segments/segment-files.ts";
import { SegmentedLog } from "./segments/segmented-log.ts";

export interface SalvagedLog {
  /** The highest term that the readable parts show. */
  readonly term: number;
  readonly clusterId: string | undefined;
  /** Contiguous from the snapshot on. */
  readonly entries: readonly Entry[];
}

interface ReadableLog extends Disposable {
  readonly state: LogState;
  entriesFrom(first: number): Iterable<Entry>;
}

/** Returns the intact entries after `snapshot` of the log in `path`. Changes no file. */
export function salvageLog(path: string, snapshot: SnapshotEnd | undefined, codec: EntryCodec): SalvagedLog {
  const after = snapshot ?? { index: logIndex(0), term: term(0) };
  const entries: Entry[] = [];
  let highestTerm: number = after.term;
  let clusterId: string | undefined;
  try {
    using log = openReadable(path, codec);
    highestTerm = Math.max(highestTerm, log.state.hardState.term);
    ({ clusterId } = log.state.hardState);
    if (log.state.firstIndex <= after.index + 1) {
      for (const entry of log.entriesFrom(after.index + 1)) entries.push(entry);
    }
  } catch (error) {
    if (!isDamage(error)) throw error;
  }
  return { term: highestTerm, clusterId, entries };
}

/**
 * Tests whether a readable entry up to the snapshot's index has a later term. Such a snapshot was never installed, and
 * the entries after its index belong to another history.
 */
export function logContradicts(path: string, snapshot: SnapshotEnd, codec: EntryCodec): boolean {
  // Damage ends a scan, so the second one skips all before the snapshot's end.
  return [0, snapshot.index].some((from) => {
    try {
      using log = openReadable(path, codec);
      const { firstIndex, lastIndex } = log.state;
      for (const entry of log.entriesFrom(Math.max(firstIndex, Math.min(from, lastIndex)))) {
        if (entry.index > snapshot.index) break;
        if (entry.term > snapshot.term) return true;
      }
    } catch (error) {
      if (!isDamage(error)) throw error;
    }
    return false;
  });
}

function openReadable(path: string, codec: EntryCodec): ReadableLog {
  const folder = diskFolder(path);
  const isOld = folder.sizeOf(manifestName) === 0 && folder.sizeOf(tableName) > 0 && !hasStub(folder);
  return isOld ? new LmdbLog(folder, codec, 0) : openSegments(folder, codec);
}

function openSegments(folder: LogFolder, codec: EntryCodec): ReadableLog {
  const { manifest } = readManifest(folder);
  const files = new SegmentFiles({ folder, codec, nonce: manifest.nonce, segmentBytes: segmentBytesDefault });
  for (const segment of listedSegments(manifest)) {
    if (folder.sizeOf(segmentName(segment)) > 0) files.open(segment, 0);
  }
  const stored = new SegmentedLog(files, manifest);
  stored.replay(0);
  return {
    state: stored.layout.state,
    *entriesFrom(first) {
      for (const extent of stored.layout.extents.filter(({ last }) => last >= first)) {
        files.open(extent.segment, 0);
        yield* files.entriesOf([extent], first);
      }
    },
    [Symbol.dispose]: () => files.close(),
  };
}
