/**
 * In-memory tail of the log: journaled entries that are not yet in LMDB, and the bounds of the whole log.
 *
 * Its entries shadow LMDB's at the same index, and its bounds hide truncated entries that LMDB still holds. So moving
 * commits is invisible to readers.
 */
import { assert, must } from "../../lib/assert.ts";
import type { Entry, HardState } from "../../raft/core/entry.ts";
import type { JournaledCommit } from "./journal.ts";
import { boundsAfter, type LogBounds } from "./plan.ts";

/** Batch limits, so that a move blocks the event loop only briefly (measured: 3 µs per entry). */
const moveEntriesMax = 2_048;
const moveBytesMax = 524_288;

export class LogTail {
  #bounds: LogBounds;
  #hardState: HardState;
  /** Contiguous, and ends with the log. */
  #entries: Entry[] = [];
  #waiting: JournaledCommit[] = [];

  constructor(stored: LogBounds & { readonly hardState: HardState }) {
    this.#bounds = { firstIndex: stored.firstIndex, lastIndex: stored.lastIndex };
    this.#hardState = stored.hardState;
  }

  get bounds(): LogBounds {
    return this.#bounds;
  }
  get hardState(): HardState {
    return this.#hardState;
  }

  /** Index of the oldest entry in memory; past the log's end if there is none. */
  get firstHeld(): number {
    return this.#entries[0]?.index ?? this.#bounds.lastIndex + 1;
  }

  entry(index: number): Entry | undefined {
    const at = this.#positionOf(index);
    return at < 0 ? undefined : this.#entries[at];
  }

  /** Adds a journaled commit, which must be contiguous with the log. */
  add(journaled: JournaledCommit): void {
    const { commit } = journaled;
    const after = must(boundsAfter(this.#bounds, commit), "a commit must be contiguous with the log");
    for (const change of commit.changes) {
      if (change.hardState !== undefined) this.#hardState = change.hardState;
      if (change.restartAfter !== undefined) this.#entries = [];
      if (change.truncateFrom !== undefined) this.#cut(change.truncateFrom);
      for (const { entry } of change.entries) this.#entries.push(entry);
    }
    if (commit.compactThrough !== undefined) this.#dropBefore(after.firstIndex);
    this.#bounds = after;
    this.#waiting.push(journaled);
  }

  /** Returns the next batch of commits up to `sequence`, oldest first. Empty if there are none. */
  next(sequence: number): readonly JournaledCommit[] {
    let count = 0;
    let entries = 0;
    let bytes = 0;
    for (const one of this.#waiting) {
      if (one.sequence > sequence || entries >= moveEntriesMax || bytes >= moveBytesMax) break;
      count += 1;
      // Removing entries costs as much as writing them.
      entries += one.commit.entryCount + (one.commit.compactThrough === undefined ? 0 : moveEntriesMax);
      bytes += one.commit.bytes;
    }
    return this.#waiting.slice(0, count);
  }

  /** Drops a batch from `next` that is now in LMDB. */
  moved(commits: readonly JournaledCommit[]): void {
    assert(this.#waiting[0] === commits[0], "the oldest commits must be checkpointed first");
    this.#waiting = this.#waiting.slice(commits.length);
    for (const { commit } of commits.toReversed()) {
      for (const { entries } of commit.changes.toReversed()) {
        // Entries may have been overwritten meanwhile. All before the newest that remains are in LMDB too.
        const newest = entries.findLast(({ entry }) => this.entry(entry.index) === entry);
        if (newest !== undefined) return this.#dropBefore(newest.entry.index + 1);
      }
    }
  }

  #positionOf(index: number): number {
    return index - (this.#entries[0]?.index ?? 0);
  }

  #dropBefore(index: number): void {
    const at = this.#positionOf(index);
    if (at > 0) this.#entries = this.#entries.slice(at);
  }

  #cut(from: number): void {
    this.#entries = this.#entries.slice(0, Math.max(0, this.#positionOf(from)));
  }
}
