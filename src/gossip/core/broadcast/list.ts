/**
 * Broadcasts with the same length and transmit count, newest first.
 *
 *     newest ⇄ … ⇄ last added ⇄ … ⇄ oldest
 *
 * A doubly linked list, so an invalidated broadcast is removed in O(1). New broadcasts are inserted at the head.
 * Retransmitted ones arrive in the order they were taken, newest first, so each belongs at an end or near the previous
 * insertion. Insertion is therefore usually O(1), and O(n) at worst.
 */
import { assert } from "../../../lib/assert.ts";
import { noEntry, type BroadcastColumns } from "./columns.ts";

/** Holds entry numbers. An entry belongs to at most one list. */
export class BroadcastList {
  /** Size of each broadcast in bytes. */
  readonly length: number;
  readonly #columns: BroadcastColumns;
  #newest = noEntry;
  #oldest = noEntry;
  /** Cursor at which the next insertion starts its search. */
  #last = noEntry;

  constructor(columns: BroadcastColumns, length: number) {
    this.#columns = columns;
    this.length = length;
  }

  get isEmpty(): boolean {
    return this.#newest === noEntry;
  }

  /** Returns all entries, newest first. O(n). */
  entries(): readonly number[] {
    const entries: number[] = [];
    for (let entry = this.#newest; entry !== noEntry; entry = this.#olderThan(entry)) entries.push(entry);
    return entries;
  }

  add(entry: number): void {
    const columns = this.#columns;
    const newer = this.#newerThan(columns.order[entry] as number);
    const older = newer === noEntry ? this.#newest : this.#olderThan(newer);
    columns.newer[entry] = newer;
    columns.older[entry] = older;
    if (newer === noEntry) this.#newest = entry;
    else columns.older[newer] = entry;
    if (older === noEntry) this.#oldest = entry;
    else columns.newer[older] = entry;
    this.#last = entry;
  }

  /** Removes and returns the newest entry. The list must not be empty. */
  take(): number {
    const newest = this.#newest;
    assert(newest !== noEntry, "a retained list must not be empty");
    this.remove(newest);
    return newest;
  }

  /** Unlinks an entry, which must be in this list. */
  remove(entry: number): void {
    const columns = this.#columns;
    const newer = columns.newer[entry] as number;
    const older = columns.older[entry] as number;
    if (newer === noEntry) this.#newest = older;
    else columns.older[newer] = older;
    if (older === noEntry) this.#oldest = newer;
    else columns.newer[older] = newer;
    if (this.#last === entry) this.#last = newer === noEntry ? older : newer;
  }

  /** Returns the oldest entry that is newer than `order`. */
  #newerThan(order: number): number {
    const { order: orders, newer } = this.#columns;
    if (this.#newest === noEntry || (orders[this.#newest] as number) < order) return noEntry;
    if ((orders[this.#oldest] as number) > order) return this.#oldest;
    let at = this.#last;
    while ((orders[at] as number) < order) at = newer[at] as number;
    for (let next = this.#olderThan(at); (orders[next] as number) > order; next = this.#olderThan(at)) {
      at = next;
    }
    return at;
  }

  #olderThan(entry: number): number {
    return this.#columns.older[entry] as number;
  }
}
