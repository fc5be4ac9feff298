/** An append-only list in log order that counts its bytes and clones in O(1). */
import { assert } from "../../lib/assert.ts";

/** Smaller history logs are not compacted. */
const compactAtBytesMin = 256 * 1024;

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
  abstract retained(entries: readonly Entry[], bytesMax?: number): Entry[];

  /** Implements `retained` with a test that gets the entries newest first. */
  protected newestWithin(
    entries: readonly Entry[],
    bytesMax: number,
    isRetained: (entry: Entry) => boolean,
  ): Entry[] {
    const retained: Entry[] = [];
    let bytesLeft = bytesMax;
    for (let at = entries.length - 1; at >= 0; at -= 1) {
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

  /** Returns the matching entries, oldest first, including those that only await a compaction. */
  filter(matches: (entry: Entry) => boolean): Entry[] {
    const found: Entry[] = [];
    for (let at = 0; at < this.#length; at += 1) {
      const entry = this.#entries[at] as Entry;
      if (matches(entry)) found.push(entry);
    }
    return found;
  }

  /** Returns the entries after the last one that does not match, oldest first. */
  tail(matches: (entry: Entry) => boolean): Entry[] {
    let start = this.#length;
    while (start > 0 && matches(this.#entries[start - 1] as Entry)) start -= 1;
    return this.#entries.slice(start, this.#length);
  }

  /** Amortized O(1): compacts whenever the history log has doubled. Returns true if it did. */
  append(entry: Entry): boolean {
    this.restore(entry);
    const isDue = this.#bytes > this.compactAtBytes;
    if (isDue) this.compact();
    return isDue;
  }

  /** Appends without compacting. */
  restore(entry: Entry): void {
    this.#entries[this.#length] = entry;
    this.#length += 1;
    this.#bytes += this.bytesOf(entry);
  }

  /** Drops the entries beyond the limits. A full history log keeps its newer half, which amortizes the scan. */
  compact(): void {
    const { bytesMax } = this;
    this.shrink(this.#bytes > bytesMax ? bytesMax / 2 : bytesMax);
  }

  shrink(bytesMax: number): void {
    this.#entries.length = this.#length;
    this.replace(this.retained(this.#entries, bytesMax));
  }

  /** Removes entries, which must be given oldest first. The next compaction stays due at the same size. */
  protected remove(dropped: readonly Entry[]): void {
    let count = 0;
    this.#entries = this.filter((entry) => {
      const isDropped = entry === dropped[count];
      if (isDropped) count += 1;
      return !isDropped;
    });
    assert(count === dropped.length, "the removed entries are in log order");
    this.#length = this.#entries.length;
    for (const entry of dropped) this.#bytes -= this.bytesOf(entry);
  }

  /** Takes ownership of `entries`. */
  replace(entries: Entry[]): void {
    this.#entries = entries;
    this.#length = entries.length;
    this.#bytes = 0;
    for (const entry of entries) this.#bytes += this.bytesOf(entry);
    this.compactAtBytes = Math.min(this.bytesMax, Math.max(compactAtBytesMin, 2 * this.#bytes));
  }
}
