/**
 * The Raft log: an in-memory tail over the durable `LogView`, like etcd/raft's raftLog and unstable.
 *
 *      compacted │ only on disk      │ on disk and in memory │ only in memory
 *     ───────────┼───────────────────┼───────────────────────┼───────────────▶
 *             firstIndex          tailFirst              durableIndex   lastIndex
 *
 * The view is read only below `tailFirst`, where all entries are durable and no truncation is pending. Reads are
 * therefore independent of the progress of asynchronous writes.
 *
 * A truncation lowers the index that each pending write will make durable. Otherwise the completion of an old write
 * could mark replacement entries at the same indexes as durable before they are written (an ABA problem).
 */
import { assert, must } from "../../lib/assert.ts";
import { logIndex, term, type LogIndex, type Term } from "../../domain/log-index.ts";
import type { Entry, LogView } from "./entry.ts";
import type { RaftOptions } from "./options.ts";

/** The part of a `LogWrite` that concerns entries. */
export interface LogDelta {
  readonly restartAfter: LogIndex | undefined;
  readonly truncateFrom: LogIndex | undefined;
  readonly entries: readonly Entry[];
}

interface PendingWrite {
  readonly token: number;
  /** Index that becomes durable when this write completes. */
  through: LogIndex;
}

export class RaftLog {
  readonly #view: LogView;
  readonly #windowEntriesMax: number;
  readonly #windowBytesMax: number;
  #tail: Entry[] = [];
  #tailFirst: LogIndex;
  #tailBytes = 0;
  #firstIndex: LogIndex;
  #lastIndex: LogIndex;
  #durableIndex: LogIndex;
  /** Last index that the disk will hold once all issued writes complete. */
  #issuedIndex: LogIndex;
  #pendingTruncateFrom: LogIndex | undefined;
  #restartAfter: LogIndex | undefined;
  #snapshotIndex: LogIndex;
  #snapshotTerm: Term;
  readonly #pending: PendingWrite[] = [];

  /** `snapshotEnd` is the last index and term of the latest snapshot; (0, 0) without one. */
  constructor(view: LogView, snapshotEnd: { index: LogIndex; term: Term }, options: RaftOptions) {
    this.#view = view;
    this.#windowEntriesMax = options.windowEntriesMax;
    this.#windowBytesMax = options.windowBytesMax;
    this.#snapshotIndex = snapshotEnd.index;
    this.#snapshotTerm = snapshotEnd.term;
    this.#firstIndex = view.firstIndex;
    this.#lastIndex = logIndex(Math.max(view.lastIndex, view.firstIndex - 1));
    this.#durableIndex = this.#lastIndex;
    this.#issuedIndex = this.#lastIndex;
    this.#tailFirst = logIndex(this.#lastIndex + 1);
    if (!this.#continuesSnapshot()) this.restart(snapshotEnd);
  }

  /** Index of the oldest readable entry; `lastIndex + 1` if there is none. */
  get firstIndex(): LogIndex {
    return this.#firstIndex;
  }
  /** Index of the last entry, or of the snapshot if the log is empty. */
  get lastIndex(): LogIndex {
    return this.#lastIndex;
  }
  get lastTerm(): Term {
    return must(this.termAt(this.#lastIndex), "the end of the log has a term");
  }
  /** Highest index that is durable, in the log or the snapshot. */
  get durableIndex(): LogIndex {
    return this.#durableIndex;
  }
  /** True while an issued write is not yet durable. */
  get isWriting(): boolean {
    return this.#pending.length > 0;
  }

  /**
   * Returns the term at `index`, or undefined if unknown. Also covers index 0 and the snapshot's last index, which the
   * consistency check of the first entry needs.
   */
  termAt(index: LogIndex): Term | undefined {
    if (index >= this.#tailFirst) {
      return this.#tail[index - this.#tailFirst]?.term ?? this.#snapshotTermAt(index);
    }
    if (index >= this.#firstIndex) return this.#view.termAt(index) ?? this.#snapshotTermAt(index);
    return this.#snapshotTermAt(index);
  }

  /** Returns entries `from` … `through`. May return fewer, but at least one. `from` must not be compacted. */
  entries(from: LogIndex, through: LogIndex, bytesMax: number): readonly Entry[] {
    assert(from >= this.#firstIndex, "entries are read from the first index on");
    if (from < this.#tailFirst) {
      const end = logIndex(Math.min(through, this.#tailFirst - 1));
      const found = this.#view.entries(from, end, bytesMax);
      assert(found[0]?.index === from, "the log view must contain the requested range");
      return found;
    }

    const start = from - this.#tailFirst;
    const limit = Math.min(through, this.#lastIndex) - this.#tailFirst + 1;
    let bytes = 0;
    let end = start;
    while (end < limit && (bytes <= bytesMax || end === start)) {
      bytes += must(this.#tail[end], "the tail has no holes").data.length;
      end += 1;
    }
    return this.#tail.slice(start, end);
  }

  /** Appends an entry in memory. `takeDelta` later issues the write. */
  append(entry: Entry): void {
    assert(entry.index === this.#lastIndex + 1, "entries are appended without a gap");
    this.#tail.push(entry);
    this.#tailBytes += entry.data.length;
    this.#lastIndex = entry.index;
  }

  /** Removes the entries from `from` on. They stop counting as durable, even if a pending write includes them. */
  truncateFrom(from: LogIndex): void {
    assert(
      from > this.#snapshotIndex && from >= this.#firstIndex,
      "snapshotted entries must not be truncated",
    );

    const last = logIndex(from - 1);
    if (from <= this.#tailFirst) {
      this.#tail = [];
      this.#tailBytes = 0;
      this.#tailFirst = from;
    } else {
      for (const entry of this.#tail.splice(from - this.#tailFirst)) this.#tailBytes -= entry.data.length;
    }

    this.#lastIndex = last;
    if (this.#issuedIndex > last) {
      this.#issuedIndex = last;
      this.#pendingTruncateFrom = from;
    }
    this.#capDurable(last);
  }

  /** Discards the whole log, which then continues after the snapshot at `snapshotEnd`. */
  restart(snapshotEnd: { index: LogIndex; term: Term }): void {
    assert(snapshotEnd.index >= this.#snapshotIndex, "the snapshot index must not decrease");
    this.#tail = [];
    this.#tailBytes = 0;
    this.#snapshotIndex = snapshotEnd.index;
    this.#snapshotTerm = snapshotEnd.term;
    this.#firstIndex = logIndex(snapshotEnd.index + 1);
    this.#tailFirst = this.#firstIndex;
    this.#lastIndex = snapshotEnd.index;
    this.#issuedIndex = snapshotEnd.index;
    this.#pendingTruncateFrom = undefined;
    this.#restartAfter = snapshotEnd.index;
    // Entries in pending writes will be discarded, so they must not raise the durable index past the snapshot.
    this.#durableIndex = snapshotEnd.index;
    for (const write of this.#pending) write.through = snapshotEnd.index;
  }

  /** Records a newer snapshot. The entries remain until `compact`. */
  setSnapshotEnd(snapshotEnd: { index: LogIndex; term: Term }): void {
    assert(snapshotEnd.index >= this.#snapshotIndex, "the snapshot index must not decrease");
    this.#snapshotIndex = snapshotEnd.index;
    this.#snapshotTerm = snapshotEnd.term;
  }

  /** Discards the entries through `through`, which must be durable and covered by a snapshot. */
  compact(through: LogIndex): void {
    assert(
      through <= this.#snapshotIndex && through <= this.#durableIndex,
      "only durable entries covered by a snapshot can be compacted",
    );
    if (through < this.#firstIndex) return;
    this.#firstIndex = logIndex(through + 1);
    if (this.#firstIndex > this.#tailFirst) this.#evict(this.#firstIndex - this.#tailFirst);
    this.#assertStructure();
  }

  /** True if there are changes that `takeDelta` has not yet returned. */
  get isDirty(): boolean {
    return (
      this.#lastIndex > this.#issuedIndex ||
      this.#pendingTruncateFrom !== undefined ||
      this.#restartAfter !== undefined
    );
  }

  /** Returns the changes that storage needs to catch up with memory, and tracks them as write `token`. */
  takeDelta(token: number): LogDelta {
    this.#assertStructure();
    const from = this.#issuedIndex + 1 - this.#tailFirst;
    const delta: LogDelta = {
      restartAfter: this.#restartAfter,
      truncateFrom: this.#pendingTruncateFrom,
      entries: this.#lastIndex > this.#issuedIndex ? this.#tail.slice(from) : [],
    };
    this.#restartAfter = undefined;
    this.#pendingTruncateFrom = undefined;
    this.#issuedIndex = this.#lastIndex;
    this.#pending.push({ token, through: this.#lastIndex });
    return delta;
  }

  /** Marks write `token` and all earlier ones as durable. Ignores tokens that were already reported. */
  written(token: number): void {
    let next = this.#pending[0];
    while (next !== undefined && next.token <= token) {
      if (next.through > this.#durableIndex) this.#durableIndex = next.through;
      this.#pending.shift();
      next = this.#pending[0];
    }
    this.#trimWindow();
    this.#assertStructure();
  }

  /** Returns the first violated structural invariant, for tests. */
  problems(): readonly string[] {
    const claim = this.#brokenClaim();
    return claim === undefined ? [] : [`broken claim: ${claim}`];
  }

  #assertStructure(): void {
    const claim = this.#brokenClaim();
    assert(claim === undefined, claim ?? "");
  }

  #brokenClaim(): string | undefined {
    if (this.#durableIndex > this.#issuedIndex) return "only written entries are durable (R3)";
    if (this.#issuedIndex > this.#lastIndex) return "the written entries end within the log";
    if (this.#firstIndex > this.#snapshotIndex + 1) return "the log continues the snapshot (R9)";
    if (this.#tailFirst + this.#tail.length !== this.#lastIndex + 1) return "the tail ends at the last index";
    if (this.#tailFirst > this.#durableIndex + 1) return "each entry is in memory or durable";
    return undefined;
  }

  #snapshotTermAt(index: LogIndex): Term | undefined {
    if (index === this.#snapshotIndex) return this.#snapshotTerm;
    return index === 0 ? term(0) : undefined;
  }

  /**
   * Reports whether the log continues the snapshot. False after a crash between installing one and resetting the log.
   */
  #continuesSnapshot(): boolean {
    if (this.#lastIndex < this.#snapshotIndex) return false;
    assert(this.#firstIndex <= this.#snapshotIndex + 1, "no entries are missing between snapshot and log");
    if (this.#snapshotIndex < this.#firstIndex) return true;
    return this.#view.termAt(this.#snapshotIndex) === this.#snapshotTerm;
  }

  /** Caps the durable index and all pending writes at `last`, so that truncated entries never count as durable. */
  #capDurable(last: LogIndex): void {
    if (this.#durableIndex > last) this.#durableIndex = last;
    for (const write of this.#pending) {
      if (write.through > last) write.through = last;
    }
  }

  /** Evicts durable entries once the window is a quarter over its limit, which amortizes shifting the array. */
  #trimWindow(): void {
    const durable = this.#durableIndex + 1 - this.#tailFirst;
    const excess = this.#tail.length - this.#windowEntriesMax;
    if (excess > this.#windowEntriesMax / 4) this.#evict(Math.min(durable, excess));
    if (this.#tailBytes <= this.#windowBytesMax * 1.25) return;
    const limit = this.#durableIndex + 1 - this.#tailFirst;
    let bytes = this.#tailBytes;
    let count = 0;
    while (count < limit && bytes > this.#windowBytesMax) {
      bytes -= must(this.#tail[count], "the tail has no holes").data.length;
      count += 1;
    }
    this.#evict(count);
  }

  #evict(count: number): void {
    if (count <= 0) return;
    for (const entry of this.#tail.splice(0, count)) this.#tailBytes -= entry.data.length;
    this.#tailFirst = logIndex(this.#tailFirst + count);
  }
}
