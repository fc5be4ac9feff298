/**
 * Work queues. An item is a sequence key, and a claim is a plain lock on it, so the end of the session returns it.
 * Its `LockIndex` counts its deliveries.
 */
import * as codes from "../../domain/errors/codes.ts";
import type { CoordinationReply, CoordinationRequest } from "../../wire/structs/coordination.ts";
import type { DirEntry } from "../../wire/structs/kv.ts";
import { kvAssign, kvDelete, kvMaxIndex, kvUnlock } from "../kv/kv.ts";
import { isSequenceKey, sequencePrefix } from "../../domain/sequence-keys.ts";
import { kvs } from "../kv/tables.ts";
import { sessions } from "../sessions/table.ts";
import { Refusal } from "../store/refusal.ts";
import type { Scope } from "../store/scope.ts";
import { isReserved, type ContenderId } from "./contenders.ts";
import { progress } from "./waiters.ts";
import { assert } from "../../lib/assert.ts";

/** Returns the session's item, or else the oldest free one after `skipped` others. O(claimed items). */
export function nextItem(
  scope: Scope,
  { Key: prefix, Session }: ContenderId,
  skipped = 0,
): DirEntry | undefined {
  const claimed = claimedItem(scope, { Key: prefix, Session });
  if (claimed !== undefined) return claimed;
  const start = sequencePrefix(prefix);
  let freeCount = 0;
  for (const [, entry] of kvs.scan(scope, start).withPrefix(start)) {
    if (entry.Session === "" && isSequenceKey(prefix, entry.Key) && !isReserved(scope, entry)) freeCount += 1;
    if (freeCount > skipped) return entry;
  }
  return undefined;
}

function claimedItem(scope: Scope, { Key: prefix, Session }: ContenderId): DirEntry | undefined {
  return kvs.first(scope, ["bySession", Session.toLowerCase()], ({ Key }) => isSequenceKey(prefix, Key));
}

/** Records the dependencies of `claimProgress`, except for the free items. */
export function watchWorker(scope: Scope, id: ContenderId): void {
  sessions.get(scope, id.Session.toLowerCase());
  claimedItem(scope, id);
}

/** Is `waiting` while a claim would find nothing, and `paused` when the claim should be made again. */
export function claimProgress(scope: Scope, id: ContenderId): CoordinationReply {
  const isIdle =
    sessions.get(scope, id.Session.toLowerCase())?.Behavior === "release" &&
    nextItem(scope, id) === undefined;
  return progress(isIdle ? "waiting" : "paused", Math.max(kvMaxIndex(scope), sessions.lastIndex(scope)));
}

/** Idempotent, since a session has at most one item of a queue. */
export function claimItem(scope: Scope, index: number, id: ContenderId): CoordinationReply | Refusal {
  const { Session } = id;
  if (sessions.get(scope, Session.toLowerCase())?.Behavior === "delete")
    return new Refusal(
      `${codes.invalidRequest.text}: a session with the Behavior "delete" would lose its item`,
    );
  const found = nextItem(scope, id);
  if (found === undefined) return progress("waiting", index);
  const Item =
    found.Session === ""
      ? kvAssign(scope, index, { ...found, Session, LockIndex: found.LockIndex + 1 })
      : found;
  assert(
    Item === found || kvs.get(scope, Item.Key)?.Session === Session,
    "a delivered item is locked by its consumer",
  );
  return { ...progress("done", Item.ModifyIndex), Item };
}

/** Deletes (`ack`) or returns (`release`) an item, if the session still has it. */
export function finishItem(
  scope: Scope,
  index: number,
  { Op, Key, Session }: Pick<CoordinationRequest, "Op" | "Key" | "Session">,
): CoordinationReply {
  const item = kvs.get(scope, Key);
  if (item?.Session.toLowerCase() !== Session.toLowerCase()) return progress("failed", index);
  if (Op === "ack") kvDelete(scope, index, Key);
  else kvUnlock(scope, index, item);
  assert(Op !== "ack" || !kvs.has(scope, Key), "an acknowledged item leaves its queue");
  return progress("done", index);
}
