/**
 * Decides when a snapshot is due and how much log to keep. Pure. docs/operate/sizing.md gives the resulting disk usage.
 *
 * Source: Ongaro 2014, §5.1.2, with an expansion factor of 1.
 */
import { logIndex, type LogIndex } from "../../../domain/log-index.ts";
import { defaultRaftOptions } from "../../core/options.ts";
import type { DiskSpace } from "../space/disk-space.ts";
import type { LogStore } from "../log-store.ts";

/** Settings that can be reloaded at run time. See `NodeSettings` and `RaftOptions`. */
export interface SnapshotSettings {
  readonly snapshotIntervalMs: number;
  readonly snapshotThreshold: number;
  readonly trailingLogs: number;
}

/** Source: protocol/raft.md §4. */
export const defaultSchedule = { snapshotIntervalMs: 30_000, snapshotThreshold: 16_384 };

/** Size of the trailing entries, as a multiple of the log limit. */
const trailingFactor = 1 / 4;
/** Bounds the log that a stuck follower retains. One that lags this much during one transfer never catches up. */
const followerFactor = 16;
/** Kept for followers on any disk, so that the appends in flight do not turn into snapshots. */
const followerBytesMin = 4 * 1024 * 1024;

/** Most new entries on a disk that is short. With more, the next snapshot might not fit into the reserve. */
const shortTriggerBytes = 4 * 1024 * 1024;

export interface Budget {
  readonly settings: SnapshotSettings;
  /** The log limit: `snapshotLogBytes`, or the last snapshot's size if that is larger. */
  readonly limitBytes: number;
  readonly space: Pick<DiskSpace, "isLow" | "isShort" | "freeBytes" | "reserveBytes"> | undefined;
}

/** Returns the size of new entries that triggers a snapshot, at the periodic check or as entries apply. */
export function triggerBytes({ settings, limitBytes, space }: Budget, check: "periodic" | "apply"): number {
  if (space?.isShort === true) return Math.min(limitBytes, space.reserveBytes / 4, shortTriggerBytes);
  // The reserve exceeds a snapshot, so snapshots write at most four times as much as the log.
  if (space?.isLow === true) return Math.min(limitBytes, space.reserveBytes / 4);
  if (settings.snapshotThreshold > defaultSchedule.snapshotThreshold) return Infinity;
  if (check === "apply" && settings.snapshotIntervalMs > defaultSchedule.snapshotIntervalMs) return Infinity;
  return limitBytes;
}

type SizedLog = Pick<LogStore, "firstIndex" | "lastIndex" | "bytesAfter">;

/**
 * Returns the last index to discard once a snapshot covers it, or undefined if the operator's `trailingLogs` decides.
 * `matchIndex` is the lowest of the live followers, or `Infinity`.
 */
export function discardThrough(budget: Budget, log: SizedLog, matchIndex: number): LogIndex | undefined {
  const { settings, limitBytes, space } = budget;
  let through: number = log.lastIndex;
  let followerBytes = followerFactor * limitBytes;
  if (space?.isLow === true) {
    const roomBytes = log.bytesAfter(logIndex(0)) + space.freeBytes - 2 * space.reserveBytes;
    followerBytes = Math.min(followerBytes, Math.max(followerBytesMin, roomBytes));
  } else if (settings.trailingLogs === defaultRaftOptions.trailingLogs) {
    through = Math.max(through - settings.trailingLogs, indexBeforeLast(log, trailingFactor * limitBytes));
  } else return undefined;
  // The next AppendEntries needs the term of the matched entry.
  return logIndex(Math.min(through, Math.max(matchIndex - 1, indexBeforeLast(log, followerBytes))));
}

/** Returns the lowest index after which the log holds at most `bytes`. */
function indexBeforeLast(log: SizedLog, bytes: number): number {
  let low = log.firstIndex - 1;
  let high: number = log.lastIndex;
  while (low < high) {
    const middle = low + Math.floor((high - low) / 2);
    if (log.bytesAfter(logIndex(middle)) > bytes) low = middle + 1;
    else high = middle;
  }
  return low;
}
