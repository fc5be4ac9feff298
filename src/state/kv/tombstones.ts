/**
 * Tombstones, which keep the index of a KV listing from decreasing when keys are deleted.
 *
 * A deletion leaves one for its key or prefix. A deletion without a tombstone raises a floor under all listings
 * instead. Tombstones affect only query indexes, so servers that reap them differently still hold the same data.
 */
import type { SlicedWork } from "../../lib/async/sliced-work.ts";
import { PeakMap } from "../../lib/collections/peak-map.ts";
import type { Scope } from "../store/scope.ts";
import { Cell } from "../store/cell.ts";
import { topic } from "../store/watch.ts";
import { kvs } from "./tables.ts";
import { deletedNamesBytesMax } from "../namespaces/table.ts";
import { LastIndex } from "../store/last-index.ts";

/** Maps deleted keys and prefixes to the index of the deletion. */
export const tombstones = new Cell("tombstones", "scope", () => new PeakMap());
export const tombstonesIndex = new LastIndex("tombstones", "scope");
/** Fires when a deletion leaves a tombstone. A reap does not fire it, or each would schedule the next. */
export const tombstoneAddedTopic = topic("tombstone-added");
/** Lowest index of any listing. */
export const deletionFloor = new LastIndex("kvs-deletion-floor", "scope");

/** A reap shortens at most this many tombstones, which takes a few milliseconds. With more, it raises the floor. */
const shortenedMax = 2048;

/** Estimated memory of a tombstone beside its key. */
const overheadBytes = 96;

class Tally {
  bytes = 0;

  clone(): Tally {
    return Object.assign(new Tally(), { bytes: this.bytes });
  }
}

/** Size of the tombstones. Not counted in the default namespace, which has no quota. */
const tally = new Cell("tombstone-bytes", "scope", () => new Tally());

function setTombstone(scope: Scope, key: string, deletedAt: number): void {
  const deletions = tombstones.write(scope);
  if (!scope.isDefault && deletions.atOrBefore(key)?.[0] !== key) {
    tally.write(scope).bytes += overheadBytes + key.length;
  }
  deletions.set(key, deletedAt);
}

/** A quota must not refuse a deletion, so the floor replaces the tombstones of a namespace that has too many. */
export function addTombstone(scope: Scope, index: number, key: string): void {
  // Consul cannot restore a tombstone with an empty key.
  if (key === "") return raiseFloor(scope, index);
  setTombstone(scope, key, index);
  scope.setIndex(tombstonesIndex, index);
  scope.fire(tombstoneAddedTopic);
  if (scope.isDefault || tally.read(scope).bytes <= deletedNamesBytesMax(scope)) return;
  tombstones.write(scope).clear();
  tally.write(scope).bytes = 0;
  raiseFloor(scope, index);
}

export function tombstoneRestore(scope: Scope, key: string, deletedAt: number): void {
  setTombstone(scope, key, deletedAt);
  scope.setIndex(tombstonesIndex, Math.max(deletedAt, scope.maxIndex(tombstonesIndex)));
}

/** Returns the index of the last deletion that affected the listing of a prefix, without the floor; 0 if unknown. */
export function deletionIndex(scope: Scope, prefix: string): number {
  const rows = kvs.scan(scope, prefix);
  const deletions = tombstones.read(
    scope.unwatched("a relevant tombstone comes with a deletion below the prefix"),
  );
  let index = deletions.peak(prefix);
  if (index === 0 || rows.withPrefix(prefix).next().done !== true) return index;
  // The last keys may have been deleted with a parent folder. Keys that exist are newer than any such deletion.
  for (let found = deletions.atOrBefore(prefix); found !== undefined;) {
    const [key, deletedAt] = found;
    const length = sharedLength(key, prefix);
    if (length === key.length) index = Math.max(index, deletedAt);
    found = length === 0 ? undefined : deletions.atOrBefore(key.slice(0, Math.min(length, key.length - 1)));
  }
  return index;
}

/**
 * Removes the tombstones up to and including `reapIndex`. One that still determines the index of a listing with keys
 * is shortened to the longest prefix that it shares with them, where it merges with others.
 */
export function* kvReap(scope: Scope, reapIndex: number): SlicedWork<void> {
  const [deletions, rows] = [tombstones.write(scope), kvs.scan(scope)];
  const due: (readonly [string, number])[] = [];
  let [lastIndex, freedBytes] = [0, 0];
  for (const entry of deletions.entries()) {
    yield;
    if (entry[1] > reapIndex) continue;
    lastIndex = Math.max(lastIndex, entry[1]);
    freedBytes += overheadBytes + entry[0].length;
    if (due.length <= shortenedMax) due.push(entry);
  }

  yield* deletions.dropThrough(reapIndex);
  if (!scope.isDefault) tally.write(scope).bytes -= freedBytes;
  if (due.length > shortenedMax) return raiseFloor(scope, lastIndex);

  for (const [key, deletedAt] of due.sort((a, b) => b[1] - a[1])) {
    yield;
    let shared = "";
    let isCovered = false;
    for (const other of rows.has(key) ? [key] : rows.neighbors(key)) {
      const length = sharedLength(key, other);
      if (length <= shared.length) continue;
      shared = key.slice(0, length);
      isCovered = (rows.get(other)?.ModifyIndex ?? 0) >= deletedAt;
    }

    if (shared !== "" && !isCovered && deletions.peak(shared) < deletedAt) {
      setTombstone(scope, shared, deletedAt);
    }
  }
}

function raiseFloor(scope: Scope, index: number): void {
  scope.setIndex(deletionFloor, Math.max(index, scope.maxIndex(deletionFloor)));
}

function sharedLength(a: string, b: string): number {
  let length = 0;
  while (length < a.length && a[length] === b[length]) length += 1;
  return length;
}
