/** Decides what becomes of an item that is pushed, or whose claim ends without an acknowledgement. */
import { parentOfSequenceKey } from "../../domain/sequence-keys.ts";
import { QueueItem, type DirEntry } from "../../wire/kv/structs.ts";
import { kvHistoryLog } from "../kv/tables.ts";
import type { Scope } from "../store/scope.ts";
import { stateOf } from "./item-state.ts";
import { backoffMsOf, queueSettings } from "./settings.ts";

export interface Failure {
  readonly reason: string;
  /** Replaces the queue's backoff. */
  readonly delayMs?: number | undefined;
}

export const sessionEnded: Failure = { reason: "the worker's session ended" };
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

/** Returns the item of an entry that loses its lock. Its `LockIndex` counts its attempts. */
export function failedItem(scope: Scope, entry: DirEntry, failure: Failure): QueueItem | undefined {
  const prefix = parentOfSequenceKey(entry.Key);
  if (prefix === undefined || stateOf(entry) !== "claimed") return entry.Item;
  const settings = queueSettings.get(scope, prefix);
  const item = { ...(entry.Item ?? QueueItem.zero), Reason: failure.reason };
  const nowMs = commandTimeMs(scope);
  if (settings !== undefined && settings.MaxAttempts > 0 && entry.LockIndex >= settings.MaxAttempts)
    return { ...item, State: "dead", Since: nowMs };
  const delayMs = failure.delayMs ?? (settings === undefined ? 0 : backoffMsOf(settings, entry.LockIndex));
  if (delayMs > 0) return { ...item, State: "delayed", DueAt: nowMs + delayMs };
  // Without a history, the entry stays as Consul would store it.
  return nowMs === 0 ? entry.Item : item;
}
