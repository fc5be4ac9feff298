/**
 * Work queues. An item is a sequence key, and a claim is a plain lock on it, so the end of the session returns it.
 * Its `LockIndex` counts its attempts. `src/state/queues` has the settings, delays and dead letters.
 */
import * as codes from "../../domain/errors/codes.ts";
import { applyAgain, type CoordinationReply, type CoordinationRequest } from "../../wire/locks/structs.ts";
import type { DirEntry } from "../../wire/kv/structs.ts";
import { kvDeleteEntry, kvLockEntry, kvMaxIndex, kvUnlock } from "../kv/kv.ts";
import { isSequenceKey } from "../../domain/sequence-keys.ts";
import { kvs } from "../kv/tables.ts";
import { sessions } from "../sessions/table.ts";
import { Refusal } from "../store/refusal.ts";
import type { Scope } from "../store/scope.ts";
import { isReserved, type ContenderId } from "../locks/contenders.ts";
import { progress } from "../locks/waiters.ts";
import { assert } from "../../lib/assert.ts";
import { millisecondNs } from "../../lib/duration.ts";
import { released } from "./attempts.ts";
import { queueGroup, stateOf } from "./item-state.ts";
import { backoffMsOf, queueSettings, wholeMs } from "./settings.ts";

/** Returns the session's item, or else the oldest ready one after `skipped` others. O(log n + skipped). */
export function nextItem(
  scope: Scope,
  { Key: prefix, Session }: ContenderId,
  skipped = 0,
): DirEntry | undefined {
  const claimed = claimedItem(scope, { Key: prefix, Session });
  if (claimed !== undefined) return claimed;
  let freeCount = 0;
  const isNext = (entry: DirEntry): boolean => !isReserved(scope, entry) && (freeCount += 1) > skipped;
  return kvs.first(scope, ["byQueue", queueGroup("ready", prefix)], isNext);
}

export function claimedItem(scope: Scope, { Key: prefix, Session }: ContenderId): DirEntry | undefined {
  return kvs.first(scope, ["bySession", Session.toLowerCase()], ({ Key }) => isSequenceKey(prefix, Key));
}

/** Records the dependencies of `claimProgress`, except for the free items. */
export function watchWorker(scope: Scope, id: ContenderId): void {
  sessions.get(scope, id.Session.toLowerCase());
  claimedItem(scope, id);
}

/** Returns `waiting` while a claim would find nothing, and `applyAgain` once it would get an item or a refusal. */
export function claimProgress(scope: Scope, id: ContenderId): CoordinationReply {
  const isIdle =
    sessions.get(scope, id.Session.toLowerCase())?.Behavior === "release" &&
    nextItem(scope, id) === undefined;
  return progress(isIdle ? "waiting" : applyAgain, Math.max(kvMaxIndex(scope), sessions.lastIndex(scope)));
}

export function refuseDeletingSession(scope: Scope, session: string): Refusal | undefined {
  return sessions.get(scope, session.toLowerCase())?.Behavior === "delete"
    ? new Refusal(`${codes.invalidRequest.text}: a session with the Behavior "delete" would lose its item`)
    : undefined;
}

/** Idempotent, since a session has at most one item of a queue. */
export function claimItem(scope: Scope, index: number, id: ContenderId): CoordinationReply | Refusal {
  const { Session } = id;
  const refusal = refuseDeletingSession(scope, Session);
  if (refusal !== undefined) return refusal;
  const found = nextItem(scope, id);
  if (found === undefined) return progress("waiting", index);
  assert(found.Session !== "" || stateOf(found) === "ready", "a claim locks only a ready item (WQ3)");
  const Item =
    found.Session === "" ? kvLockEntry(scope, index, { existing: found, session: Session }) : found;
  assert(
    Item === found || kvs.get(scope, Item.Key)?.Session === Session,
    "a delivered item is locked by its consumer (WQ10)",
  );
  return deliveryOf(scope, id, Item);
}

/** Returns the reply to the claim that holds an item. */
export function deliveryOf(scope: Scope, id: ContenderId, Item: DirEntry): CoordinationReply {
  const settings = queueSettings.get(scope, id.Key);
  const Limits = settings && {
    MaxAttempts: settings.MaxAttempts,
    MaxStalls: settings.MaxStalls,
    Backoff: backoffMsOf(settings, Item.LockIndex) * millisecondNs,
  };
  return { ...progress("done", Item.ModifyIndex), Item, Limits: Limits ?? null };
}

/** Deletes (`ack`) or returns (`release`) an item, if the session still has it. */
export function finishItem(
  scope: Scope,
  index: number,
  {
    Op,
    Key,
    Session,
    Delay = null,
    Reason = "",
    IsUncounted = false,
  }: Pick<CoordinationRequest, "Op" | "Key" | "Session"> & Partial<CoordinationRequest>,
): CoordinationReply {
  const item = kvs.get(scope, Key);
  if (item?.Session.toLowerCase() !== Session.toLowerCase()) return progress("failed", index);
  const failure = { reason: Reason || released.reason, delayMs: Delay === null ? undefined : wholeMs(Delay) };
  if (Op === "ack") kvDeleteEntry(scope, index, item);
  else kvUnlock(scope, index, item, IsUncounted ? "uncounted" : failure);
  assert(Op !== "ack" || !kvs.has(scope, Key), "an acknowledged item leaves its queue (WQ10)");
  return progress("done", index);
}
