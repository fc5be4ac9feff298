/** The newest entries of the log in memory, so that applying, replicating and packing them reads no file. */
import type { Entry } from "../../../raft/core/entry.ts";
import type { LoggedCommit } from "./record.ts";

/** Approximate memory of an entry beside its data. */
const entryOverheadBytes = 256;

export class RecentEntries {
  readonly #bytesMax: number;
  /** Contiguous, and ends with the log. */
  #entries: Entry[] = [];
  #bytes = 0;

  /** Once it holds more than `bytesMax`, it drops the oldest entries down to half of that. */
  constructor(bytesMax: number) {
    this.#bytesMax = bytesMax;
  }

  /** Index of the oldest entry; `Infinity` if there is none. */
  get firstIndex(): number {
    return this.#entries[0]?.index ?? Infinity;
  }

  /** The index must not be below `firstIndex`. */
  at(index: number): Entry | undefined {
    return this.#entries[index - this.firstIndex];
  }

  /** Returns `undefined` unless all of these entries are held. */
  range(first: number, last: number): readonly Entry[] | undefined {
    const { firstIndex } = this;
    return first < firstIndex || this.at(last)?.index !== last
      ? undefined
      : this.#entries.slice(first - firstIndex, Math.max(first, last + 1) - firstIndex);
  }

  add({ changes }: LoggedCommit): void {
    for (const { restartAfter, truncateFrom, entries } of changes) {
      if (restartAfter !== undefined) this.#keep(0, 0);
      if (truncateFrom !== undefined) this.#keep(0, Math.max(0, truncateFrom - this.firstIndex));
      for (const entry of entries) {
        this.#entries.push(entry);
        this.#bytes += bytesOf(entry);
      }
    }
    if (this.#bytes <= this.#bytesMax) return;
    let left = this.#bytesMax / 2;
    this.#keep(this.#entries.findLastIndex((entry) => (left -= bytesOf(entry)) < 0) + 1, Infinity);
  }

  #keep(from: number, end: number): void {
    this.#entries = this.#entries.slice(from, end);
    this.#bytes = this.#entries.reduce((sum, entry) => sum + bytesOf(entry), 0);
  }
}

function bytesOf({ data }: Entry): number {
  return data.length + entryOverheadBytes;
}
