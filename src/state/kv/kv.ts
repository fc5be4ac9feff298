/**
 * KV store: reads with exact watches, and the mutations of log commands.
 *
 * A write that leaves an entry unchanged raises no index and fires no watch. A deletion leaves a tombstone, so that the
 * index of a listing never decreases. Source: Consul's state/kvs.go.
 */
import * as codes from "../../domain/errors/codes.ts";
import type { ByteString } from "../../lib/bytes/byte-string.ts";
import { quoteGo } from "../../lib/go/quote.ts";
import { sameBytes } from "../../lib/bytes/same-bytes.ts";
import type { DirEntry, QueueItem } from "../../wire/kv/structs.ts";
import { recordChange, recordDeletions, recordMetadataChange } from "./history.ts";
import { addTombstone, tombstonesIndex } from "./tombstones.ts";
import { Refusal } from "../store/refusal.ts";
import { keySeparator } from "../store/table.ts";
import type { Scope } from "../store/scope.ts";
import { kvs, expiryOf, ownedValue } from "./tables.ts";
import { sessions } from "../sessions/table.ts";
import { holdersOf, isHolding, isReserved, removeContender } from "../locks/contenders.ts";
import { markSequence } from "./sequence-marks.ts";
import { noteKeyChange } from "../mirrors/mirrors.ts";
import { recordLogUse } from "../cluster/log-use.ts";
import { endClaim, pushedItem, released, writtenLockIndex, type ClaimEnd } from "../queues/attempts.ts";
import type { SlicedWork } from "../../lib/async/sliced-work.ts";
import { isSameValue } from "../../lib/collections/same-value.ts";

/** Keys that a tree deletion removes in one step. They share the descent of the tree and the lookups of the logs. */
const removedAtOnceMax = 64;

/** Reads one key. The index is the entry's ModifyIndex, or the table index if the key is missing. */
export function kvGet(
  scope: Scope,
  key: ByteString,
): { readonly index: number; readonly entry: DirEntry | undefined } {
  const entry = kvs.get(scope, key);
  return { index: entry === undefined ? kvMaxIndex(scope) : entry.ModifyIndex, entry };
}

/** The last index at which any key changed. */
export function kvMaxIndex(scope: Scope): number {
  return scope.maxIndex(kvs.index, tombstonesIndex);
}

/** Sets an entry, keeping the lock holder. Returns the stored entry. */
export function kvSet(scope: Scope, index: number, given: DirEntry): DirEntry {
  const existing = kvs.get(scope, given.Key);
  return write(scope, index, {
    given,
    existing,
    session: existing?.Session ?? "",
    lockIndex: writtenLockIndex(scope, index, { given, existing }),
  });
}

/** Like `kvAssign`, and stores the given `Item`. It must not come from a request. */
export function kvSetItem(scope: Scope, index: number, given: DirEntry): DirEntry {
  const { Key, Session: session, LockIndex: lockIndex, Item: item } = given;
  return write(scope, index, { given, existing: kvs.get(scope, Key), session, lockIndex, item });
}

/** Like `kvSetItem`, and also writes if only the details of the `Item` differ. The leader has validated it. */
export function kvReplaceItem(scope: Scope, index: number, given: DirEntry): DirEntry {
  const { Key, Session: session, LockIndex: lockIndex, Item: item } = given;
  const existing = kvs.get(scope, Key);
  const isForced = !isSameValue(existing?.Item, item);
  return write(scope, index, { given, existing, session, lockIndex, item, isForced });
}

/** Like `kvSet`, and marks the value as a sum. */
export function kvSetCounter(scope: Scope, index: number, given: DirEntry): DirEntry {
  const existing = kvs.get(scope, given.Key);
  const session = existing?.Session ?? "";
  const lockIndex = writtenLockIndex(scope, index, { given, existing });
  const stored = write(scope, index, { given, existing, session, lockIndex, isSum: true });
  if (stored.IsCounter === true) return stored;
  // An addition of 0 marks the key too. Its index stays, as on older servers.
  const marked = { ...stored, IsCounter: true };
  kvs.amend(scope, { before: stored, after: marked });
  return marked;
}

/** Sets an entry if its ModifyIndex is the given one; 0 means that it must not exist. */
export function kvSetCas(scope: Scope, index: number, given: DirEntry): DirEntry | undefined {
  const existing = kvs.get(scope, given.Key);
  if ((existing?.ModifyIndex ?? 0) !== given.ModifyIndex) return undefined;
  return write(scope, index, {
    given,
    existing,
    session: existing?.Session ?? "",
    lockIndex: writtenLockIndex(scope, index, { given, existing }),
  });
}

/** Stores an entry with the given holder and lock index. */
export function kvAssign(scope: Scope, index: number, given: DirEntry): DirEntry {
  const existing = kvs.get(scope, given.Key);
  return write(scope, index, { given, existing, session: given.Session, lockIndex: given.LockIndex });
}

/** Locks an entry that the caller has just looked up, and that is free. */
export function kvLockEntry(
  scope: Scope,
  index: number,
  { existing, session }: { readonly existing: DirEntry; readonly session: string },
): DirEntry {
  return write(scope, index, { given: existing, existing, session, lockIndex: existing.LockIndex + 1 });
}

export function refuseUnknownSession(scope: Scope, session: string): Refusal | undefined {
  if (session === "") return new Refusal("missing session");
  return sessions.has(scope, session.toLowerCase())
    ? undefined
    : new Refusal(`${codes.invalidSession.text} ${quoteGo(session)}`);
}

/** Sets an entry if its session can hold the lock; `undefined` if another session holds or awaits it. */
export function kvLock(scope: Scope, index: number, given: DirEntry): DirEntry | Refusal | undefined {
  const session = given.Session;
  const refusal = refuseUnknownSession(scope, session);
  if (refusal !== undefined) return refusal;
  const existing = kvs.get(scope, given.Key);
  const holder = existing?.Session ?? "";
  if ((holder !== "" && holder !== session) || isReserved(scope, given)) return undefined;
  const lockIndex = (existing?.LockIndex ?? 0) + (holder === session ? 0 : 1);
  return write(scope, index, { given, existing, session, lockIndex });
}

/**
 * Sets an entry and releases its lock if the given session holds it; `undefined` if it does not. A waiter leaves the
 * queue. Of several holders, only the last one sets the entry.
 */
// oxlint-disable-next-line max-params -- only the release of a queue item has a failure of its own
export function kvUnlock(
  scope: Scope,
  index: number,
  given: DirEntry,
  end: ClaimEnd = released,
): DirEntry | Refusal | undefined {
  if (given.Session === "") return new Refusal("missing session");
  const existing = kvs.get(scope, given.Key);
  // Only the leader ends the lock delay of an ended session.
  const left = sessions.has(scope, given.Session.toLowerCase())
    ? removeContender(scope, index, given)
    : undefined;
  const isQueuedHolder = left !== undefined && isHolding(left);
  if (existing === undefined || (existing.Session !== given.Session && !isQueuedHolder)) return undefined;
  const other = left?.Mode === "shared" ? holdersOf(scope, given.Key).at(-1) : undefined;
  if (other !== undefined) return kvAssign(scope, index, { ...existing, Session: other.Session });
  const { item, lockIndex } = endClaim(scope, index, { entry: existing, end });
  return write(scope, index, { given, existing, session: "", lockIndex, item });
}

/** Releases the lock of an entry whose session was invalidated. A shared lock then names another of its holders. */
export function kvRelease(scope: Scope, index: number, key: string): void {
  const existing = kvs.get(scope, key);
  if (existing === undefined) return;
  const session = holdersOf(scope, key).at(-1)?.Session ?? "";
  const { item, lockIndex } =
    session === ""
      ? endClaim(scope, index, { entry: existing, end: "stalled" })
      : { item: existing.Item, lockIndex: existing.LockIndex };
  write(scope, index, { given: existing, existing, session, lockIndex, item });
}

/** Deletes a key; nothing happens if it is missing. */
export function kvDelete(scope: Scope, index: number, key: string): void {
  const existing = kvs.get(scope, key);
  if (existing !== undefined) kvDeleteEntry(scope, index, existing);
}

/** Like `kvDelete`, for a caller that has just looked up the stored entry. */
export function kvDeleteEntry(scope: Scope, index: number, entry: DirEntry): void {
  addTombstone(scope, index, entry.Key);
  remove(scope, index, [entry]);
}

/** Deletes a key if its ModifyIndex matches. Returns true if it was deleted or did not exist. */
export function kvDeleteCas(
  scope: Scope,
  index: number,
  given: Pick<DirEntry, "Key" | "ModifyIndex">,
): boolean {
  const existing = kvs.get(scope, given.Key);
  if (existing === undefined) return true;
  if (existing.ModifyIndex !== given.ModifyIndex) return false;
  kvDeleteEntry(scope, index, existing);
  return true;
}

/** Deletes every key under a prefix. Leaves one tombstone for the prefix. */
export function* kvDeleteTree(scope: Scope, index: number, prefix: string): SlicedWork<void> {
  let entries = firstEntries(scope, prefix);
  if (entries.length > 0) addTombstone(scope, index, prefix);
  for (; entries.length > 0; entries = firstEntries(scope, prefix)) {
    remove(scope, index, entries);
    // A command's turn is a number of yields.
    for (let left = entries.length; left > 0; left -= 1) yield;
  }
}

function firstEntries(scope: Scope, prefix: string): readonly DirEntry[] {
  const entries: DirEntry[] = [];
  kvs.scan(scope, prefix).scanPrefix(prefix, prefix, (entry) => entries.push(entry) < removedAtOnceMax);
  return entries;
}

interface Write {
  readonly given: DirEntry;
  readonly existing: DirEntry | undefined;
  readonly session: string;
  readonly lockIndex: number;
  /** Replaces the state of a queue item. */
  readonly item?: QueueItem | undefined;
  readonly isSum?: true;
  readonly isForced?: boolean;
}

function write(scope: Scope, index: number, change: Write): DirEntry {
  const { given, existing, session, lockIndex } = change;
  const item = itemAfter(scope, change);
  const hasSameContent =
    existing !== undefined && existing.Flags === given.Flags && sameBytes(existing.Value, given.Value);
  const changesState = itemState(existing?.Item) !== itemState(item);
  const unchanged = hasSameContent && !changesState && hasSameMetadata(existing, change);
  if (unchanged && change.isForced !== true) return existing;

  let entry = scope.own<DirEntry>({
    LockIndex: lockIndex,
    // The versions of a key share one string.
    Key: existing?.Key ?? given.Key,
    Flags: given.Flags,
    Value: ownedValue(given.Value),
    Session: session,
    CreateIndex: existing?.CreateIndex ?? index,
    ModifyIndex: index,
    ExpiresAt: given.ExpiresAt,
  });
  if (item !== undefined) entry = { ...entry, Item: item };
  if (change.isSum ?? (hasSameContent && existing.IsCounter)) entry = { ...entry, IsCounter: true };

  kvs.replace(scope, { key: entry.Key, index, before: existing, after: entry });
  noteKeyChange(scope, index, entry.Key);
  if (changesState) recordLogUse(scope, index, "queue");
  if (existing === undefined) markSequence(scope, index, entry.Key);
  if (hasSameContent) recordMetadataChange(scope, index, existing);
  else recordChange(scope, index, entry, existing ?? null);
  return entry;
}

function itemAfter(scope: Scope, { item, existing, given }: Write): QueueItem | undefined {
  return item ?? (existing === undefined ? pushedItem(scope, given.Key) : existing.Item);
}

function itemState(item: QueueItem | undefined): string {
  return item?.State ?? "";
}

function hasSameMetadata(existing: DirEntry, { given, session, lockIndex }: Write): boolean {
  return (
    existing.LockIndex === lockIndex && existing.Session === session && existing.ExpiresAt === given.ExpiresAt
  );
}

/** Requires entries that are adjacent and in key order. */
function remove(scope: Scope, index: number, entries: readonly DirEntry[]): void {
  recordDeletions(scope, index, entries);
  kvs.deleteAdjacent(scope, index, entries);
  for (const entry of entries) afterRemoval(scope, index, entry);
}

function afterRemoval(scope: Scope, index: number, entry: DirEntry): void {
  noteKeyChange(scope, index, entry.Key);
  // The log may have claims that passed this item. An older server would replay them differently.
  if (entry.Item !== undefined && entry.Item.State !== "") recordLogUse(scope, index, "queue");
  markSequence(scope, index, entry.Key);
  if (entry.Session !== "") {
    for (const holder of holdersOf(scope, entry.Key)) removeContender(scope, index, holder);
  }
}

/** Visits the entries with an expiry, earliest first, until `visit` returns false. Starts after `after`, if given. */
export function kvScanExpiries(
  scope: Scope,
  after: DirEntry | undefined,
  visit: (entry: DirEntry) => boolean,
): void {
  const cursor = after === undefined ? "" : expiryOf(after) + keySeparator + after.Key;
  for (const [indexKey, entry] of kvs.scanIndex(scope, "byExpiry").entriesFrom(cursor)) {
    if (indexKey !== cursor && !visit(entry)) return;
  }
}
