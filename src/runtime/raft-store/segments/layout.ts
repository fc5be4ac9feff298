/**
 * The log without its entries: its bounds, the hard state, and where in the segments each entry is. Pure.
 *
 * Entries are located by extents, each about 256 KiB of one segment. So the layout takes a few hundred bytes for each
 * MiB of the log, and a read verifies one extent.
 */
import { assert } from "../../../lib/assert.ts";
import { logIndex, type LogIndex } from "../../../domain/log-index.ts";
import type { HardState } from "../../../raft/core/entry.ts";
import type { LogCommit } from "../../../raft/node/log-store.ts";
import type { LoggedCommit } from "./record.ts";

export const extentBytes = 262_144;

/** Indexes of the oldest and newest entry. An empty log has `lastIndex` = `firstIndex` − 1. */
export interface LogBounds {
  readonly firstIndex: LogIndex;
  readonly lastIndex: LogIndex;
}

export interface LogState extends LogBounds {
  readonly hardState: HardState;
  /** Sequence of the newest commit, or 0. */
  readonly sequence: number;
}

/** Consecutive records of one segment. */
export interface RecordRange {
  readonly segment: number;
  readonly start: number;
  readonly end: number;
}

/** Records that hold the entries `first` to `last`. Where they hold an index twice, the later entry counts. */
export interface Extent extends RecordRange {
  /** Sequence of its first record. */
  readonly sequence: number;
  readonly first: number;
  readonly last: number;
  /** Size of the entries that were written to it. */
  readonly bytes: number;
}

/** Returns the state after the next commit, or `undefined` if that is not contiguous with the log. */
export function stateAfter(state: LogState, commit: LogCommit): LogState | undefined {
  let first: number = state.firstIndex;
  let last: number = state.lastIndex;
  let { hardState } = state;
  for (const { hardState: changed, restartAfter, truncateFrom, entries } of commit.changes) {
    hardState = changed ?? hardState;
    if (restartAfter !== undefined) {
      first = restartAfter + 1;
      last = restartAfter;
    }
    if (truncateFrom !== undefined && truncateFrom <= last) {
      if (truncateFrom < first) return undefined;
      last = truncateFrom - 1;
    }
    for (const entry of entries) {
      if (entry.index !== last + 1) return undefined;
      last += 1;
    }
  }
  const firstIndex = logIndex(Math.max(first, Math.min(commit.compactThrough ?? 0, last) + 1));
  return { firstIndex, lastIndex: logIndex(last), hardState, sequence: state.sequence + 1 };
}

export class LogLayout {
  #state: LogState;
  /** Contiguous, and end with the log. The first may begin before the log does. */
  #extents: Extent[];

  constructor(state: LogState, extents: readonly Extent[]) {
    this.#state = state;
    this.#extents = [...extents];
  }

  get state(): LogState {
    return this.#state;
  }
  get extents(): readonly Extent[] {
    return this.#extents;
  }

  /** Returns the first extent that reaches an index. O(log extents). */
  extentOf(index: number): Extent | undefined {
    let [low, high] = [0, this.#extents.length];
    while (low < high) {
      const middle = (low + high) >>> 1;
      if ((this.#extents[middle]?.last ?? 0) < index) low = middle + 1;
      else high = middle;
    }
    return this.#extents[low];
  }

  /** Records a durable commit. `after` comes from `stateAfter`. */
  add(commit: LoggedCommit, record: RecordRange, after: LogState): void {
    let first = Infinity;
    for (const { restartAfter, truncateFrom, entries } of commit.changes) {
      if (restartAfter !== undefined) [this.#extents, first] = [[], Infinity];
      if (truncateFrom !== undefined) this.#extents = clip(this.#extents, 0, truncateFrom - 1);
      first = Math.min(first, entries[0]?.index ?? Infinity);
    }
    if (first <= after.lastIndex) {
      const { segment, start, end } = record;
      this.#append({
        segment,
        start,
        end,
        sequence: after.sequence,
        first,
        last: after.lastIndex,
        bytes: commit.bytes,
      });
    }
    if ((this.#extents[0]?.last ?? Infinity) < after.firstIndex) {
      this.#extents = clip(this.#extents, after.firstIndex, Infinity);
    }
    this.#state = after;
  }

  /** Replaces the extents of a segment by a copy, from which entries may have left the log meanwhile. */
  replace(segment: number, copy: readonly Extent[]): void {
    const from = this.#extents.findIndex((one) => one.segment === segment);
    const through = this.#extents.findLastIndex((one) => one.segment === segment);
    const last = this.#extents[through]?.last;
    if (last !== undefined) {
      this.#extents.splice(from, through + 1 - from, ...clip(copy, this.#state.firstIndex, last));
    }
  }

  #append(added: Extent): void {
    const tail = this.#extents.at(-1);
    assert(tail === undefined || tail.last === added.first - 1, "extents are contiguous");
    if (tail?.segment !== added.segment || added.start - tail.start >= extentBytes) {
      this.#extents.push(added);
      return;
    }
    const { segment, start, sequence, first } = tail;
    const bytes = tail.bytes + added.bytes;
    this.#extents[this.#extents.length - 1] = {
      segment,
      start,
      end: added.end,
      sequence,
      first,
      last: added.last,
      bytes,
    };
  }
}

/** Keeps the extents that have entries of a range, and ends them with it. */
function clip(extents: readonly Extent[], first: number, last: number): Extent[] {
  return extents
    .filter((one) => one.last >= first && one.first <= last)
    .map((one) => (one.last <= last ? one : { ...one, last }));
}
