/**
 * Log compaction: chooses the metadata of a snapshot and discards the log prefix that it covers.
 *
 * A snapshot covers only applied entries, and the log is compacted only after the snapshot is durable. Snapshot and log
 * therefore never have a gap between them, even after a crash (R9). Source: Ongaro 2014, §5.1.
 */
import { assert } from "../../lib/assert.ts";
import { logIndex } from "../../domain/log-index.ts";
import type { SnapshotMetadata } from "./entry.ts";
import type { RaftState } from "./state.ts";

/**
 * Returns the metadata for a snapshot at the applied index, or undefined if none can be taken yet.
 *
 * A snapshot must record the configuration as of its last index. That configuration is no longer known here while the
 * committed one is ahead of the applied index.
 */
export function nextSnapshotMetadata(state: RaftState): SnapshotMetadata | undefined {
  const { appliedIndex, membership, log } = state;
  const { committed } = membership;
  const term = log.termAt(appliedIndex);
  if (appliedIndex === 0 || term === undefined || committed.index > appliedIndex) return undefined;
  return {
    index: appliedIndex,
    term,
    configuration: committed.configuration,
    configurationIndex: committed.index,
  };
}

/**
 * Records a durable snapshot and compacts the log. Ignores a snapshot that a newer one has superseded.
 *
 * Keeps the entries after `through`, or else `trailingLogs` entries, so that a lagging follower can catch up
 * without an InstallSnapshot.
 */
export function takeSnapshot(state: RaftState, metadata: SnapshotMetadata, through?: number): void {
  if (state.snapshot !== undefined && metadata.index <= state.snapshot.index) return;
  assert(metadata.index <= state.appliedIndex, "a snapshot holds applied entries only");
  state.snapshot = metadata;
  state.log.setSnapshotEnd({
    index: metadata.index,
    term: state.rules.snapshotTerm(metadata.term),
  });
  compactLog(state, through === undefined ? state.trailingLogs : 0, through);
}

/** Discards the durable entries that the snapshot covers, up to `indexMax` and except the last `trailingCount`. */
export function compactLog(state: RaftState, trailingCount: number, indexMax = Infinity): void {
  const { snapshot, log } = state;
  const through = logIndex(
    Math.max(0, Math.min(snapshot?.index ?? 0, log.durableIndex, log.lastIndex - trailingCount, indexMax)),
  );
  if (through < log.firstIndex) return;
  log.compact(through);
  state.outbox.compactThrough(through);
}
