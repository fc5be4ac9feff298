/** Mutations of the key history. Time, author and limits all come from the log. */
import type { ByteString } from "../../lib/bytes/byte-string.ts";
import { forEachEntry } from "../store/history-log.ts";
import { completeWork, stepsPerYield, type SlicedWork } from "../../lib/async/sliced-work.ts";
import { parentOfSequenceKey } from "../../domain/sequence-keys.ts";
import type { KeyChange } from "../../wire/kv/history.ts";
import type { ChangeStamp, DirEntry } from "../../wire/kv/structs.ts";
import { listsChanges, type HistoryLimits } from "./history-limits.ts";
import {
  byteLimitedRules,
  changeBytes,
  isExpired,
  listedVersionsMax,
  type KvHistoryLog,
} from "./history-log.ts";
import type { Scope } from "../store/scope.ts";
import { topic } from "../store/watch.ts";
import { kvDeletionLog, kvMetadataLog } from "./revision-logs.ts";
import { kvs, kvHistoryLog } from "./tables.ts";
import { pruneLockDelays } from "../locks/lock-delays.ts";
import { namespaceScopes } from "../namespaces/table.ts";
import { LastIndex } from "../store/last-index.ts";

/** Index of the changes to the history that no KV write accompanies. */
export const kvHistoryIndex = new LastIndex("kv-history", "scope");
export const kvHistoryTopic = topic(kvHistoryIndex.name);
/** Fires when a change without a time is recorded. */
export const undatedChangesTopic = topic("kv-history-undated");

/** Size of each revision log, as a share of the history's `MaxTotalBytes`. */
const revisionLogShare = 1 / 4;

export const noStamp: ChangeStamp = { Time: 0, AccessorID: "", Cause: "" };

/**
 * Applies a command that may write the keys of `keysOf`, and sets the clock of their histories to its time.
 *
 * The leader stamps every such command (`server/kv/key-write.ts`), unless a server keeps no history. Logs before format
 * 3 have no stamps either.
 */
export function recordingKeys<T>(
  scope: Scope,
  {
    index,
    stamp,
    keysOf,
  }: { readonly index: number; readonly stamp: ChangeStamp | null; readonly keysOf: readonly Scope[] },
  run: () => T,
): T {
  for (const one of keysOf) {
    if (stamp === null) discardHistory(one, index);
    else {
      pruneLockDelays(one, stamp.Time);
      kvHistoryLog.write(one).timeMs = stamp.Time;
    }
  }

  const history = kvHistoryLog.read(scope);
  const skipsListed = history.limits.isListing && keysOf.length > 0 && stamp?.Lists !== true;
  if (skipsListed) completeWork(dropListedChanges(scope));
  return scope.withStamp({ stamp: stamp && history.shared(stamp), keysOf, skipsListed }, run);
}

/** Drops the listed changes of all namespaces while a server has none, so that all are equal again afterwards. */
export function* dropListedChanges(scope: Scope): SlicedWork<void> {
  for (const one of namespaceScopes(scope)) {
    if (kvHistoryLog.read(one).listedBytes > 0) yield* kvHistoryLog.write(one).dropListed(() => true);
  }
}

/** Discards the history while a server keeps none, so that all servers are equal again when recording resumes. */
export function discardHistory(scope: Scope, index: number): void {
  if (kvHistoryLog.read(scope).timeMs === 0) return;
  const history = kvHistoryLog.write(scope);
  history.clear();
  history.timeMs = 0;
  kvMetadataLog.write(scope).clear();
  markChanged(scope, index);
}

/** Runs the deletion of a key whose session ended. A catalog command dates no keys, so a later trim sets the time. */
export function asSessionEnd(scope: Scope, run: () => void): void {
  onBehalfOf(scope, { ...(scope.keyStamp ?? noStamp), Cause: "session" }, run);
}

/** Attributes the changes of `run` to another stamp than the command's, if a history is recorded. */
export function onBehalfOf(scope: Scope, stamp: ChangeStamp, run: () => void): void {
  if (kvHistoryLog.read(scope).timeMs === 0) return run();
  if (stamp.Time === 0) scope.fire(undatedChangesTopic);
  scope.withStamp({ stamp, keysOf: [scope], skipsListed: scope.skipsListed }, run);
}

/** Records that a key was created, or got another value or other flags. `entry` is its new state. */
// oxlint-disable-next-line max-params -- hot path: an options object would be allocated for each write
export function recordChange(scope: Scope, Index: number, entry: DirEntry, Before: DirEntry | null): void {
  const history = kvHistoryLog.write(scope);
  const Stamp = scope.keyStamp;
  if (Stamp === null) return;
  addChange(scope, history, { Index, Stamp, Before, entry });
}

/** Records deletions in the history, and in the deletion log whatever the rules of the history. */
export function recordDeletions(scope: Scope, Index: number, entries: readonly DirEntry[]): void {
  const history = kvHistoryLog.write(scope);
  const log = kvDeletionLog.write(scope);
  log.capacityBytes = history.limits.totalBytes * revisionLogShare;
  for (const { Key, CreateIndex } of entries) log.append({ Key, CreateIndex, Index });

  const Stamp = scope.keyStamp;
  if (Stamp === null) return;
  for (const entry of entries) addChange(scope, history, { Index, Stamp, Before: entry, entry });
}

interface Write extends Pick<KeyChange, "Index" | "Stamp" | "Before"> {
  /** The new entry, or the deleted one. */
  readonly entry: DirEntry;
}

/** Records as much as the key's rule keeps. */
function addChange(scope: Scope, history: KvHistoryLog, { Index, Stamp, Before, entry }: Write): void {
  const { Key, Value } = entry;
  const rule = history.limits.ruleOf(Key);
  const IsListed = rule.MaxVersions === 0;
  if (IsListed && (!rule.ListsChanges || scope.skipsListed)) return;
  if (!IsListed) history.valueBytesPeak = Math.max(history.valueBytesPeak, Value?.length ?? 0);

  const IsBare = IsListed && Before !== null;
  const IsTransient = isTransient(entry);
  const kept = IsBare ? withoutValue(Before) : Before;
  const compaction = history.record({ Key, Index, Stamp, Before: kept, IsTransient, IsListed, IsBare });
  if (compaction !== undefined) scope.defer(compaction);
}

/** Names each field that stays, so that a new one cannot reach the history by accident. */
function withoutValue({ Key, LockIndex, Session, CreateIndex, ModifyIndex, ExpiresAt }: DirEntry): DirEntry {
  return { LockIndex, Key, Flags: 0n, Value: null, Session, CreateIndex, ModifyIndex, ExpiresAt };
}

function toBare(change: KeyChange): KeyChange {
  const { Before } = change;
  return Before === null ? change : { ...change, Before: withoutValue(Before), IsListed: true, IsBare: true };
}

function isTransient({ Key, IsCounter }: DirEntry): boolean {
  return IsCounter === true || parentOfSequenceKey(Key) !== undefined;
}

/** The compaction of a shorter history takes no longer than a turn of a command. */
const longHistoryMin = 512;
/** Covers a key, and a small value from before the last snapshot. */
const nearBytes = 16 * 1024;
/** Covers the keys that a command derives, such as those of a sequence. */
const slackBytes = 2048;

/** Tests in O(1) if a plain write may start a long compaction. */
export function isCompactionNear(scope: Scope): boolean {
  const history = kvHistoryLog.read(scope);
  return history.length >= longHistoryMin && history.roomBytes < nearBytes + history.valueBytesPeak;
}

/** Estimates whether a write of these keys starts a compaction. */
export function startsCompaction(scope: Scope, keys: readonly { readonly name: ByteString }[]): boolean {
  let bytes = slackBytes;
  for (const { name: Key } of keys) bytes += changeBytes({ Key, Before: kvs.get(scope, Key) ?? null });
  return bytes > kvHistoryLog.read(scope).roomBytes;
}

/** Records that only the lock or the TTL of an entry changed. */
export function recordMetadataChange(scope: Scope, Index: number, Before: DirEntry): void {
  const Stamp = scope.keyStamp;
  const { limits } = kvHistoryLog.read(scope);
  const rule = limits.ruleOf(Before.Key);
  if (Stamp === null || listedVersionsMax(rule) === 0) return;
  const log = kvMetadataLog.write(scope);
  log.capacityBytes = limits.totalBytes * revisionLogShare;
  const change = {
    Key: Before.Key,
    Index,
    Stamp,
    Before,
    IsTransient: false,
    IsListed: false,
    IsBare: false,
  };
  log.append(listsChanges(rule) ? toBare(change) : change);
}

/** Removes all changes of the matching keys. Their current values stay. */
export function* purgeHistory(
  scope: Scope,
  index: number,
  {
    matches,
    skipsCompaction,
  }: { readonly matches: (key: string) => boolean; readonly skipsCompaction: boolean },
): SlicedWork<void> {
  const history = kvHistoryLog.write(scope);
  // Both parts compact first, so that versions beyond a byte limit do not reappear in the freed space.
  // The listed changes go first: they must not decide whether the others are compacted.
  const listed = yield* history.filter(({ Key, IsListed }) => IsListed && matches(Key));
  if ((yield* byteLimitedRules(history, listed)).size > 0) {
    yield* history.shrinkListed(history.limits.totalBytes);
  }
  if (listed.length > 0) yield* history.dropListed(matches);

  const purged = yield* history.filter(({ Key }) => matches(Key));
  if (!skipsCompaction || (yield* byteLimitedRules(history, purged)).size > 0) yield* history.compact();
  if (!skipsCompaction || purged.length > 0) {
    yield* history.replace(yield* history.filter(({ Key }) => !matches(Key)));
  }
  const log = kvMetadataLog.write(scope);
  yield* log.replace(yield* log.filter(({ Key }) => !matches(Key)));
  yield* eraseReplaced(scope, matches);
  kvHistoryLog.write(scope).purgeIndex = index;
  markChanged(scope, index);
}

/** Advances the history's clock: dates the undated changes and drops the expired ones. */
export function* trimHistory(scope: Scope, index: number, Time: number): SlicedWork<void> {
  const history = kvHistoryLog.write(scope);
  if (history.timeMs === 0) return;
  history.timeMs = Time;
  const dated = (change: KeyChange): KeyChange =>
    isUndated(change) ? { ...change, Stamp: { ...change.Stamp, Time } } : change;
  const changes: KeyChange[] = [];
  yield* forEachEntry(history.toArray(), (change) => changes.push(dated(change)));
  yield* history.replace(yield* history.retained(changes));
  markChanged(scope, index);
}

export function* shrinkKeyHistory(scope: Scope, index: number, bytesMax: number): SlicedWork<void> {
  yield* kvHistoryLog.write(scope).shrink(bytesMax);
  markChanged(scope, index);
}

export function* shrinkTransientHistory(scope: Scope, index: number, bytesMax: number): SlicedWork<void> {
  yield* kvHistoryLog.write(scope).shrinkTransient(bytesMax);
  markChanged(scope, index);
}

/** Moves no index, since an earlier release has nothing to shrink. */
export function shrinkListedHistory(scope: Scope, bytesMax: number): SlicedWork<void> {
  return kvHistoryLog.write(scope).shrinkListed(bytesMax);
}

/** Reports whether a trim at `nowMs` would date or expire a change. */
export function* needsTrim(live: KvHistoryLog, nowMs: number): SlicedWork<boolean> {
  const history = live.clone();
  const isDue = (change: KeyChange): boolean =>
    isUndated(change) || isExpired(change, history.limits.ruleOf(change.Key), nowMs);
  return (yield* history.filter(isDue, stepsPerYield)).length > 0;
}

/** Applies changed limits to all namespaces at once. Versions beyond the previous limits stay dropped. */
export function* applyHistoryLimits(cluster: Scope, index: number, limits: HistoryLimits): SlicedWork<void> {
  // The namespaces share their limits and the change log, so one scan serves all.
  const both = [kvHistoryLog.read(cluster).limits, limits];
  yield* cluster.eraseChanges(
    (entry) =>
      both.some((one) => one.ruleOf(entry.Key).MaxVersions === 0) &&
      isReplaced(cluster.in(entry.Namespace ?? ""), entry),
  );
  for (const scope of namespaceScopes(cluster)) yield* applyNamespaceLimits(scope, index, limits);
}

function* applyNamespaceLimits(scope: Scope, index: number, limits: HistoryLimits): SlicedWork<void> {
  const log = kvMetadataLog.write(scope);
  const changes: KeyChange[] = [];
  yield* forEachEntry(log.toArray(), (change) => {
    const rule = limits.ruleOf(change.Key);
    if (listedVersionsMax(rule) > 0) changes.push(listsChanges(rule) ? toBare(change) : change);
  });
  yield* log.replace(changes);

  yield* kvHistoryLog.write(scope).changeLimits(limits);
  markChanged(scope, index);
  yield;
}

/** Erases the earlier values under the rule of a prefix. A rule that keeps values ignores this. */
export function* eraseListedValues(scope: Scope, prefix: string): SlicedWork<void> {
  const history = kvHistoryLog.write(scope);
  const rule = history.limits.ruleOf(prefix);
  if (!listsChanges(rule)) return;
  yield* history.mapListed((change) =>
    history.limits.ruleOf(change.Key) === rule ? toBare(change) : change,
  );
}

/** Removes the earlier values of the matching keys from the change log of the streams. */
function* eraseReplaced(scope: Scope, matches: (key: string) => boolean): SlicedWork<void> {
  yield* scope.eraseChanges(
    (entry) => (entry.Namespace ?? "") === scope.namespace && matches(entry.Key) && isReplaced(scope, entry),
  );
}

/** Reports whether a later write has replaced or deleted an entry. The renewal of its TTL does not count. */
export function isReplaced(scope: Scope, { Key, ModifyIndex }: DirEntry): boolean {
  return kvs.get(scope, Key)?.ModifyIndex !== ModifyIndex;
}

/** Returns the history log for a reader that depends on the keys whose changes it reads. */
export function readKeyHistory(scope: Scope): KvHistoryLog {
  return kvHistoryLog.read(scope.coveredBy(kvHistoryTopic));
}

function isUndated({ Stamp }: KeyChange): boolean {
  return Stamp.Time === 0;
}

function markChanged(scope: Scope, index: number): void {
  scope.setIndex(kvHistoryIndex, index);
  scope.fire(kvHistoryTopic);
}
