/**
 * Reads a range of keys as it was at an index.
 *
 * The table and the deletion log tell exactly which keys existed. The entry of such a key is the one that was written
 * at or before the index, and is either still current or was replaced after it. A gap in the history can therefore
 * yield no entry, but never a wrong one.
 */
import { forEachSliced, type SlicedWork } from "../../lib/async/sliced-work.ts";
import type { ByteString } from "../../lib/bytes/byte-string.ts";
import { OrderedMap, type ReadonlyOrderedMap } from "../../lib/collections/ordered-map.ts";
import type { DirEntry } from "../../wire/kv/structs.ts";
import type { Scope } from "../store/scope.ts";
import { isExpired } from "./history-log.ts";
import { kvMaxIndex } from "./kv.ts";
import { kvDeletionLog, kvMetadataLog } from "./revision-logs.ts";
import { kvHistoryLog, kvs } from "./tables.ts";

/** Returns the index that stands for the present keys. Like a query index, it is never 0. */
export function latestRevision(scope: Scope): number {
  return Math.max(1, kvMaxIndex(scope));
}

/** Records that the state comes from a snapshot. */
export function markSnapshotLoaded(scope: Scope): void {
  const log = kvDeletionLog.write(scope);
  log.loadedIndex = latestRevision(scope);
  log.resumedIndex = Infinity;
}

/** Records the index of the first command after a snapshot. */
export function markLogResumed(scope: Scope, index: number): void {
  kvDeletionLog.write(scope).resumedIndex = index;
}

/** Explains why the keys that existed at an index are unknown, if they are. */
export function revisionProblem(scope: Scope, index: number): string | undefined {
  const { loadedIndex, resumedIndex, droppedThrough } = kvDeletionLog.read(scope);
  if (index < resumedIndex && index !== loadedIndex) {
    return `this server has loaded a snapshot since index ${index}`;
  }
  return index < droppedThrough ? `too many keys were deleted since index ${index}` : undefined;
}

/** Keys from `start` until before `end`. */
export interface KeyRange {
  readonly start: string;
  readonly end: string;
  readonly isDescending: boolean;
}

/** One step through a range. */
export interface PastKey {
  readonly Key: ByteString;
  /** False for a key that was created after the index. */
  readonly existed: boolean;
  /** The entry at the index; `undefined` if the history lacks it. */
  readonly entry: DirEntry | undefined;
  /** The key has not been deleted since, or the history lists a later change of it. */
  readonly isKnown: boolean;
}

/** Steps through a range at an index without a `revisionProblem`. Later writes do not affect it. */
export class RevisionCursor {
  readonly #rows: ReadonlyOrderedMap<DirEntry>;
  readonly #index: number;
  readonly #isDescending: boolean;
  /** Keys that existed at the index and were deleted since. */
  readonly #deleted = new OrderedMap<ByteString>();
  /** Entries at the index that were replaced or deleted since; `undefined` if the value was not kept. */
  readonly #replaced = new Map<string, DirEntry | undefined>();
  #start: string;
  #end: string;

  private constructor(scope: Scope, index: number, { start, end, isDescending }: KeyRange) {
    this.#rows = kvs.scan(scope).clone();
    this.#index = index;
    this.#isDescending = isDescending;
    this.#start = start;
    this.#end = end;
  }

  /** Reads the state in its first step. O(changes since the index). */
  static *open(scope: Scope, index: number, range: KeyRange): SlicedWork<RevisionCursor> {
    const cursor = new RevisionCursor(scope, index, range);
    const isLater = ({ Index }: { readonly Index: number }): boolean => Index > index;
    const { limits, timeMs } = kvHistoryLog.read(scope);
    const changeLists = [kvHistoryLog, kvMetadataLog].map((log) => log.read(scope).tail(isLater));
    yield* forEachSliced(kvDeletionLog.read(scope).tail(isLater), ({ Key, CreateIndex }) => {
      if (CreateIndex <= index && cursor.#includes(Key)) cursor.#deleted.set(Key, Key);
    });
    for (const changes of changeLists) {
      yield* forEachSliced(changes, (change) => {
        const { Key, Before, IsBare } = change;
        if (Before === null || Before.ModifyIndex > index || !cursor.#includes(Key)) return;
        if (isExpired(change, limits.ruleOf(Key), timeMs)) return;
        cursor.#replaced.set(Key, IsBare ? undefined : Before);
      });
    }
    return cursor;
  }

  /** Returns the next key; `undefined` at the end of the range. O(log n). */
  next(): PastKey | undefined {
    const found = this.#isDescending ? this.#rows.lastBefore(this.#end) : this.#rows.firstFrom(this.#start);
    const row = found !== undefined && this.#includes(found.Key) ? found : undefined;
    const gone = this.#isDescending
      ? this.#deleted.lastBefore(this.#end)
      : this.#deleted.firstFrom(this.#start);
    const deleted = gone !== undefined && this.#includes(gone) ? gone : undefined;
    const isRowFirst =
      row !== undefined &&
      (deleted === undefined || (this.#isDescending ? row.Key > deleted : row.Key < deleted));
    const Key = isRowFirst ? row.Key : deleted;
    if (Key === undefined) return undefined;
    this.skip({ start: Key, end: `${Key}\0` });
    if (!isRowFirst) {
      return { Key, existed: true, entry: this.#replaced.get(Key), isKnown: this.#replaced.has(Key) };
    }
    const entry = row.ModifyIndex <= this.#index ? row : this.#replaced.get(Key);
    return { Key, existed: row.CreateIndex <= this.#index, entry, isKnown: true };
  }

  /** Moves past the keys from `start` until before `end`, unless it is past them already. */
  skip({ start, end }: Pick<KeyRange, "start" | "end">): void {
    if (this.#isDescending && start < this.#end) this.#end = start;
    if (!this.#isDescending && end > this.#start) this.#start = end;
  }

  #includes(key: string): boolean {
    return key >= this.#start && key < this.#end;
  }
}
