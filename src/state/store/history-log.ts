/**
 * An append-only list in log order that counts its bytes and clones in O(1).
 *
 * Scans of the whole list are sliced. A reader runs them on a clone, since the log may change between two slices.
 */
import { assert } from "../../lib/assert.ts";
import { asSliced, completeWork, type MaybeSliced, type SlicedWork } from "../../lib/async/sliced-work.ts";

/** A command pauses only at every `stepsPerYield`-th yield, so its scans yield more often than those of a read. */
export const entriesPerYield = 4;

export function* forEachEntry<T>(entries: readonly T[], visit: (entry: T) => void): SlicedWork<void> {
  for (let at = 0; at < entries.length; at += 1) {
    visit(entries[at] as T);
    if ((at + 1) % entriesPerYield === 0) yield;
  }
}

/** Smaller history logs are not compacted. */
export const compactAtBytesMin = 256 * 1024;

export abstract class HistoryLog<Entry> {
  /** Shared with clones, which see only their own `#length`. Slots below the live history log's length never change. */
  #entries: Entry[] = [];
  #length = 0;
  #bytes = 0;
  compactAtBytes = compactAtBytesMin;

  /** Limit on the bytes of all entries. */
  protected abstract get bytesMax(): number;
  protected abstract bytesOf(entry: Entry): number;
  /** Returns the newest of `entries` that are within the limits, oldest first. */
  abstract retained(entries: readonly Entry[], bytesMax?: number): MaybeSliced<Entry[]>;

  /** Implements `retained` with a test that gets the entries newest first. */
  protected *newestWithin(
    entries: readonly Entry[],
    bytesMax: number,
    isRetained: (entry: Entry) => boolean,
  ): SlicedWork<Entry[]> {
    const retained: Entry[] = [];
    let bytesLeft = bytesMax;
    for (let at = entries.length - 1; at >= 0; at -= 1) {
      if ((at + 1) % entriesPerYield === 0) yield;
      const entry = entries[at] as Entry;
      if (!isRetained(entry)) continue;
      bytesLeft -= this.bytesOf(entry);
      if (bytesLeft < 0) break;
      retained.push(entry);
    }
    return retained.reverse();
  }

  /** Of a history log and its clones, only one may be appended to; a rollback hands that role to the savepoint. */
  protected shareWith(copy: HistoryLog<Entry>): void {
    copy.#entries = this.#entries;
    copy.#length = this.#length;
    copy.#bytes = this.#bytes;
    copy.compactAtBytes = this.compactAtBytes;
  }

  get bytes(): number {
    return this.#bytes;
  }

  get length(): number {
    return this.#length;
  }

  /** Requires a position below `length`. The oldest entry is at 0. */
  at(position: number): Entry {
    return this.#entries[position] as Entry;
  }

  get last(): Entry | undefined {
    return this.#length === 0 ? undefined : this.#entries[this.#length - 1];
  }

  /** Returns a copy of all entries, oldest first, including those that only await a compaction. */
  toArray(): Entry[] {
    return this.#entries.slice(0, this.#length);
  }

  /** Like `toArray`, for the matching entries. */
  *filter(matches: (entry: Entry) => boolean, perYield = entriesPerYield): SlicedWork<Entry[]> {
    const [entries, length] = [this.#entries, this.#length];
    const found: Entry[] = [];
    for (let start = 0; start < length; start += perYield) {
      if (start > 0) yield;
      for (let at = start; at < Math.min(length, start + perYield); at += 1) {
        if (matches(entries[at] as Entry)) found.push(entries[at] as Entry);
      }
    }
    return found;
  }

  /** Returns the entries from the first that matches. All later ones must match too. */
  tail(matches: (entry: Entry) => boolean): Entry[] {
    let [low, high] = [0, this.#length];
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (matches(this.#entries[middle] as Entry)) high = middle;
      else low = middle + 1;
    }
    return this.#entries.slice(low, this.#length);
  }

  /** Amortized O(1): compacts without a break whenever the history log has doubled. Returns true if it did. */
  append(entry: Entry): boolean {
    this.restore(entry);
    const isDue = this.#bytes > this.compactAtBytes;
    if (isDue) completeWork(this.shrinkToLimits());
    return isDue;
  }

  /** Appends without compacting. */
  restore(entry: Entry): void {
    this.#entries[this.#length] = entry;
    this.#length += 1;
    this.count(entry);
  }

  /** Adds an entry to the totals. */
  protected count(entry: Entry): void {
    this.#bytes += this.bytesOf(entry);
  }

  /** Follows a change that has lowered `bytesOf` an entry. */
  protected discount(bytes: number): void {
    this.#bytes -= bytes;
  }

  /** Drops the entries beyond the limits. A full history log keeps its newer half, which amortizes the scan. */
  protected shrinkToLimits(): SlicedWork<void> {
    const { bytesMax } = this;
    return this.shrink(this.#bytes > bytesMax ? bytesMax / 2 : bytesMax);
  }

  *shrink(bytesMax: number): SlicedWork<void> {
    this.#entries.length = this.#length;
    yield* this.replace(yield* asSliced(this.retained(this.#entries, bytesMax)));
  }

  /** Removes entries, which must be given oldest first. The next compaction stays due at the same size. */
  protected *remove(dropped: readonly Entry[]): SlicedWork<void> {
    let count = 0;
    this.#entries = yield* this.filter((entry) => {
      if (entry !== dropped[count]) return true;
      count += 1;
      this.#bytes -= this.bytesOf(entry);
      return false;
    });
    assert(count === dropped.length, "the removed entries are in log order");
    this.#length = this.#entries.length;
  }

  /** Takes ownership of `entries`. */
  *replace(entries: Entry[]): SlicedWork<void> {
    this.#entries = entries;
    this.#length = entries.length;
    this.#bytes = 0;
    yield* forEachEntry(entries, (entry) => this.count(entry));
    this.compactAtBytes = Math.min(this.bytesMax, Math.max(compactAtBytesMin, 2 * this.#bytes));
  }

  clear(): void {
    completeWork(this.replace([]));
  }
}
