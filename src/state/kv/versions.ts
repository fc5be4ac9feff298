/**
 * Reads of the key history, O(its length). Each sees the state of its first step. A change holds the entry that it
 * replaced, so the value of a version is found in the key's next change, or in the KV table.
 */
import { forEachSliced, stepsPerYield, type SlicedWork } from "../../lib/async/sliced-work.ts";
import type { ByteString } from "../../lib/bytes/byte-string.ts";
import type { DeletedKey, KeyChange, KeyVersion } from "../../wire/kv/history.ts";
import type { DirEntry } from "../../wire/kv/structs.ts";
import { kvHistoryIndex, noStamp, readKeyHistory } from "./history.ts";
import { byteLimitedRules, listedVersionsMax } from "./history-log.ts";
import { DeletionGaps, type DeletionGap } from "./history-gaps.ts";
import { kvGet, kvMaxIndex } from "./kv.ts";
import type { Scope } from "../store/scope.ts";
import { kvs } from "./tables.ts";
import { itemCopyOf } from "../../wire/queues/item-copy.ts";

/** Returns a key's versions with their values, newest first. A key without history has its current version only. */
export function* kvVersions(
  scope: Scope,
  key: ByteString,
): SlicedWork<{ readonly index: number; readonly value: readonly KeyVersion[] }> {
  const { index: keyIndex, entry = null } = kvGet(scope, key);
  const index = Math.max(keyIndex, scope.maxIndex(kvHistoryIndex));
  const countMax = Math.max(1, listedVersionsMax(readKeyHistory(scope).limits.ruleOf(key)));
  const changes = (yield* changesOf(scope, (other) => other === key)).get(key) ?? [];
  return { index, value: versionsOf(entry, changes).slice(0, countMax) };
}

/** Returns the entry that a missing key had when it was deleted, if the history retains it. */
export function* kvDeletedEntry(scope: Scope, key: ByteString): SlicedWork<DirEntry | undefined> {
  if (kvs.has(scope, key)) return undefined;
  return (
    lastDeletionOf((yield* changesOf(scope, (other) => other === key)).get(key) ?? [])?.Before ?? undefined
  );
}

/** Reports whether a retained version of a key had the mark of a counter. */
export function* kvWasCounter(scope: Scope, key: ByteString, version: number): SlicedWork<boolean> {
  const current = kvs.get(scope, key);
  const changes = (yield* changesOf(scope, (other) => other === key)).get(key) ?? [];
  const next = changes.find(({ Index }) => Index > version);
  return (next === undefined ? current : next.Before)?.IsCounter === true;
}

export interface DeletedKeysQuery {
  readonly prefix: ByteString;
  /** Only keys after this one are listed. */
  readonly after: string;
  readonly limit: number;
  /** Includes the keys whose values were not kept. */
  readonly all?: boolean;
  /** Asked before any work is done on a key. */
  readonly isVisible: (key: string) => boolean;
}

export interface DeletedKeysPage {
  readonly keys: readonly DeletedKey[];
  /** Count regardless of cursor and limit. */
  readonly total: number;
  readonly hasMore: boolean;
}

/** Lists one page of the deleted keys under a prefix, in key order. */
export function* kvDeletedKeys(
  scope: Scope,
  { prefix, after, limit, all = false, isVisible }: DeletedKeysQuery,
): SlicedWork<{ readonly index: number; readonly value: DeletedKeysPage }> {
  const index = Math.max(kvMaxIndex(scope), scope.maxIndex(kvHistoryIndex));
  const rows = kvs.scan(scope, prefix).clone();
  const isDeleted = (key: string): boolean => key.startsWith(prefix) && isVisible(key) && !rows.has(key);
  const gaps = new DeletionGaps(scope, prefix);
  const byKey = yield* changesOf(scope, isDeleted);

  // Holds at most two pages, so the rest is neither sorted nor rendered.
  let page: string[] = [];
  let bound: string | undefined;
  let total = 0;
  yield* forEachSliced(byKey, ([key, changes]) => {
    const deletion = lastDeletionOf(changes);
    if (deletion === undefined || (deletion.IsBare && !all)) return;
    total += 1;
    if (key <= after || (bound !== undefined && key > bound) || page.push(key) <= 2 * (limit + 1)) return;
    page = page.sort().slice(0, limit + 1);
    bound = page.at(-1);
  });

  const found: ListedDeletion[] = [];
  yield* forEachSliced(page.sort().slice(0, limit), (key) => {
    const deleted = deletedKeyOf(byKey.get(key) ?? []);
    if (deleted !== undefined) found.push(deleted);
  });
  const versions = new Set(found.map(({ Version }) => Version));
  const gapOf = yield* gaps.find(versions, (key) => !byKey.has(key) && isDeleted(key));
  const keys = found.map((one) => ({ ...one, ...gapOf(one.Version) }));
  return { index, value: { keys, total, hasMore: page.length > limit } };
}

/** Returns the change that removed the newest entry of a deleted key that was ever visible. */
function lastDeletionOf(changes: readonly KeyChange[]): KeyChange | undefined {
  const isVisible = ({ Before, Index }: KeyChange, at: number): boolean =>
    Before !== null && changes[at - 1]?.Index !== Index && (at > 0 || Before.ModifyIndex < Index);
  return changes.findLast(isVisible);
}

type ListedDeletion = Omit<DeletedKey, keyof DeletionGap>;

function deletedKeyOf(changes: readonly KeyChange[]): ListedDeletion | undefined {
  const versions = versionsOf(null, changes);
  const [deletion] = versions;
  const last = versions.find(({ Deleted }) => !Deleted);
  const entry = lastDeletionOf(changes)?.Before ?? undefined;
  if (deletion === undefined || last === undefined || entry === undefined) return undefined;
  const { Key, Version, Operation, Time, AccessorID, Author } = deletion;
  const { Session, ExpiresAt } = entry;
  const Item = itemCopyOf(entry);
  const { Version: LastVersion, Size, ValueOmitted } = last;
  const change = { Key, Version, Operation, Time, AccessorID, Author };
  return { ...change, LastVersion, Size, Session, ExpiresAt, Item, ValueOmitted };
}

/** Returns the retained changes of the matching keys, oldest first. */
function* changesOf(
  scope: Scope,
  matches: (key: string) => boolean,
): SlicedWork<ReadonlyMap<string, readonly KeyChange[]>> {
  const history = readKeyHistory(scope).clone();
  const { limits } = history;
  const matching = yield* history.filter(({ Key }) => matches(Key), stepsPerYield);
  // Keys under a byte limit compete with the other keys of their rule.
  const shared = yield* byteLimitedRules(history, matching);
  const competing =
    shared.size === 0
      ? matching
      : yield* history.filter(({ Key }) => shared.has(limits.ruleOf(Key)) || matches(Key), stepsPerYield);
  const byKey = new Map<string, KeyChange[]>();
  yield* forEachSliced(yield* history.retained(competing), (change) => {
    const known = byKey.get(change.Key);
    if (known !== undefined) known.push(change);
    else if (competing === matching || matches(change.Key)) byKey.set(change.Key, [change]);
  });
  return byKey;
}

function versionsOf(current: DirEntry | null, changes: readonly KeyChange[]): KeyVersion[] {
  const versions: KeyVersion[] = [];
  let entry = current;
  let index = Infinity;
  let isBare = false;
  for (const change of changes.toReversed()) {
    // States between the operations of a transaction were never visible.
    if (change.Index !== index) versions.push(versionOf(change, entry, isBare));
    ({ Before: entry, Index: index, IsBare: isBare } = change);
  }
  if (entry !== null && entry.ModifyIndex < index) {
    versions.push(versionOf({ Key: entry.Key, Index: entry.ModifyIndex, Stamp: noStamp }, entry, isBare));
  }
  return versions;
}

function versionOf(
  { Key, Index, Stamp }: Pick<KeyChange, "Key" | "Index" | "Stamp">,
  entry: DirEntry | null,
  ValueOmitted: boolean,
): KeyVersion {
  return {
    Key,
    Version: Index,
    Operation: Stamp.Cause === "" ? (entry === null ? "delete" : "set") : Stamp.Cause,
    Time: Stamp.Time,
    AccessorID: Stamp.AccessorID,
    Author: "",
    Deleted: entry === null,
    Flags: entry?.Flags ?? 0n,
    Size: entry?.Value?.length ?? 0,
    Value: entry?.Value ?? null,
    ValueOmitted,
  };
}
