/** Notices when a leader's snapshot lacks entries that this server knows to be committed. */
import { compareLogs } from "../../../domain/checksums/compare-logs.ts";
import { forksOf, type LogChecksum } from "../../../domain/checksums/log-checksums.ts";
import type { LogEnd, SnapshotMetadata } from "../../../raft/core/entry.ts";
import type { Chunks, SnapshotStore } from "../../../raft/node/snapshot-store.ts";
import { findTermStarts, overwrites, type TermStarts } from "../../../server/quorum/term-starts.ts";
import { RecordSplitter } from "../../../wire/snapshot/record-splitter.ts";

export interface SnapshotWatchDeps {
  /** Returns the newest committed entry, if a snapshot with this end may lack it. */
  committedAtRisk(end: LogEnd): LogEnd | undefined;
  /** Returns the checksums of the committed log, if a snapshot with this end would replace the state. */
  replacedChecksums(end: SnapshotMetadata): Promise<readonly LogChecksum[]>;
  /** Saves the state, unless `historyId` is given and the state has another. */
  save(from: number, historyId?: string): Promise<void>;
  /** Saves the state, unless the entries from `from` on are only bookkeeping. No earlier entry may differ. */
  saveWrites(from: number): Promise<void>;
}

/** Saves the state before such a snapshot becomes durable. If that fails, the write fails and the leader retries. */
export function withSnapshotWatch(snapshots: SnapshotStore, deps: SnapshotWatchDeps): SnapshotStore {
  async function* inspect(chunks: Chunks, end: LogEnd, committed: LogEnd): AsyncGenerator<Uint8Array> {
    const splitter = new RecordSplitter();
    let terms: TermStarts | undefined;
    for await (const chunk of chunks) {
      terms ??= findTermStarts(splitter.push(chunk));
      yield chunk;
    }

    const start = terms?.starts.find((one) => overwrites(one, committed));
    if (overwrites(end, committed)) await deps.save((start ?? end).index);
    else if (start !== undefined) await deps.save(start.index, terms?.historyId);
  }

  return {
    ...(snapshots.integrity !== undefined && { integrity: snapshots.integrity }),
    newest: (skipped, accepts) => snapshots.newest(skipped, accepts),
    open: (end) => snapshots.open(end),
    remove: (end) => snapshots.remove(end),
    removeBefore: (end) => snapshots.removeBefore(end),
    // Only a leader's own restore is staged, which continues this server's log.
    stage: (chunks) => snapshots.stage(chunks),
    write: async (metadata, chunks, crc) => {
      const { checksums = [] } = metadata;
      const logs = compareLogs(await deps.replacedChecksums(metadata), checksums);
      if (logs.kind === "different") {
        // Before the leader's first checksum, the logs may differ unnoticed.
        const isExact = logs.from > (checksums[0]?.First ?? 0) || logs.from === forksOf(checksums)[0]?.from;
        await (isExact ? deps.saveWrites(logs.from) : deps.save(logs.from));
        return snapshots.write(metadata, chunks, crc);
      }

      // Snapshots and logs of Consul and of older releases have no checksums.
      const committed = deps.committedAtRisk(metadata);
      return snapshots.write(
        metadata,
        committed === undefined ? chunks : inspect(chunks, metadata, committed),
        crc,
      );
    },
  };
}
