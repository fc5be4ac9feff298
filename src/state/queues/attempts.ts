/** Decides what becomes of an item that is pushed, or whose claim ends without an acknowledgement. */
import { parentOfSequenceKey } from "../../domain/sequence-keys.ts";
import { QueueItem, type DirEntry } from "../../wire/kv/structs.ts";
import type { QueueSettings } from "../../wire/queues/structs.ts";
import { recordLogUse } from "../cluster/log-use.ts";
import { kvHistoryLog } from "../kv/tables.ts";
import type { Scope } from "../store/scope.ts";
import { stateOf } from "./item-state.ts";
import { backoffMsOf, queueSettings } from "./settings.ts";

export interface Failure {
  readonly reason: string;
  /** Replaces the queue's backoff. */
  readonly delayMs?: number | undefined;
}

/** `stalled` is the end of the session, and `uncounted` a release that undoes the claim. */
export type ClaimEnd = Failure | "stalled" | "uncounted";

interface Unlocked {
  readonly item: QueueItem | undefined;
  readonly lockIndex: number;
}

const sessionEnded: Failure = { reason: "the worker's session ended" };
export const released: Failure = { reason: "released without a reason" };

/** Returns the leader's time of the command, or else that of the last KV write; 0 while a server keeps no history. */
export function commandTimeMs(scope: Scope): number {
  return scope.stamp?.Time || kvHistoryLog.read(scope).timeMs;
}

/** Returns the item of a new key; `undefined` if it is no sequence key, or there is nothing to store. */
export function pushedItem(scope: Scope, key: string, delayMs = 0): QueueItem | undefined {
  if (parentOfSequenceKey(key) === undefined) return undefined;
  const Since = commandTimeMs(scope) + delayMs;
  if (delayMs > 0) return QueueItem.make({ State: "delayed", Since, DueAt: Since });
  return Since === 0 ? undefined : QueueItem.make({ Since });
}

/** Returns the prefix of the queue if the entry is a claimed item. */
function claimedFrom(entry: DirEntry): string | undefined {
  return stateOf(entry) === "claimed" ? parentOfSequenceKey(entry.Key) : undefined;
}

/** Returns the `LockIndex` that a plain write stores. As in Consul, it is the given one, except for a claimed item. */
export function writtenLockIndex(
  scope: Scope,
  index: number,
  { given, existing }: { readonly given: DirEntry; readonly existing: DirEntry | undefined },
): number {
  if (existing === undefined || existing.LockIndex === given.LockIndex) return given.LockIndex;
  if (scope.stamp?.KeepsAttempts !== true || claimedFrom(existing) === undefined) return given.LockIndex;
  recordLogUse(scope, index, "queue-claim");
  return existing.LockIndex;
}

/** Returns the state of an entry that loses its lock. An item's `LockIndex` counts its attempts. */
export function endClaim(
  scope: Scope,
  index: number,
  { entry, end }: { readonly entry: DirEntry; readonly end: ClaimEnd },
): Unlocked {
  const prefix = claimedFrom(entry);
  if (prefix === undefined) return { item: entry.Item, lockIndex: entry.LockIndex };
  const settings = queueSettings.get(scope, prefix);
  const maxStalls = settings?.MaxStalls ?? 0;
  const counted = end === "stalled" && maxStalls === 0 ? sessionEnded : end;
  if (typeof counted === "object") {
    return { item: failedItem(scope, entry, { failure: counted, settings }), lockIndex: entry.LockIndex };
  }
  recordLogUse(scope, index, "queue-claim");
  return {
    item: counted === "stalled" ? stalledItem(scope, entry, maxStalls) : entry.Item,
    // A write in a mixed cluster may have reset it.
    lockIndex: Math.max(0, entry.LockIndex - 1),
  };
}

/** Follows BullMQ's `maxStalledCount`: the item survives `maxStalls` stalls, without a backoff. */
function stalledItem(scope: Scope, { Item = QueueItem.zero }: DirEntry, maxStalls: number): QueueItem {
  const Stalls = Item.Stalls + 1;
  if (Stalls <= maxStalls) return { ...Item, Stalls };
  const Reason = `stalled ${Stalls} times, more than max-stalls allows: ${sessionEnded.reason}`;
  return { ...Item, Stalls, Reason, State: "dead", Since: commandTimeMs(scope) };
}

function failedItem(
  scope: Scope,
  entry: DirEntry,
  { failure, settings }: { readonly failure: Failure; readonly settings: QueueSettings | undefined },
): QueueItem | undefined {
  const item = { ...(entry.Item ?? QueueItem.zero), Reason: failure.reason };
  const nowMs = commandTimeMs(scope);
  if (settings !== undefined && settings.MaxAttempts > 0 && entry.LockIndex >= settings.MaxAttempts) {
    return { ...item, State: "dead", Since: nowMs };
  }
  const delayMs = failure.delayMs ?? (settings === undefined ? 0 : backoffMsOf(settings, entry.LockIndex));
  if (delayMs > 0) return { ...item, State: "delayed", DueAt: nowMs + delayMs };
  // Without a history, the entry stays as Consul would store it.
  return nowMs === 0 ? entry.Item : item;
}
