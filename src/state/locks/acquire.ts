/** Queued acquisitions of exclusive locks, read locks and semaphore slots. */
import { Contender, type CoordinationReply, type CoordinationRequest } from "../../wire/locks/structs.ts";
import type { DirEntry } from "../../wire/kv/structs.ts";
import { kvs } from "../kv/tables.ts";
import { deletionFloor, deletionIndex } from "../kv/tombstones.ts";
import { sessions } from "../sessions/table.ts";
import { Refusal } from "../store/refusal.ts";
import type { Scope } from "../store/scope.ts";
import {
  activeContenders,
  contenders,
  isHolding,
  isWaiting,
  occupiesSlot,
  scheduleHandover,
} from "./contenders.ts";
import { fitsBeside, handOverLocks } from "./handover.ts";
import { conflictingUse, contenderProgress, newWaiter, progress } from "./waiters.ts";
import { assert } from "../../lib/assert.ts";
import { completeWork } from "../../lib/async/sliced-work.ts";

/** Grants the lock or joins its queue. Idempotent: a holder gets its token again, and a waiter keeps its place. */
export function acquireLock(
  scope: Scope,
  index: number,
  request: CoordinationRequest,
): CoordinationReply | Refusal {
  const active = activeContenders(scope, request.Key);
  const adopted = active.length === 0 ? plainOccupant(scope, index, request) : undefined;
  if (adopted !== undefined) active.push(adopted);
  if (active.length === 0 && mayHaveNewDelay(scope, request)) return progress("stale", index);

  const session = request.Session.toLowerCase();
  const earlier = active.find(({ Session }) => Session.toLowerCase() === session);
  const conflict = findConflict(active, earlier, request);
  if (conflict !== undefined) return conflictingUse(request.Key, conflict);
  if (earlier !== undefined && isHolding(earlier)) return progress("done", earlier.ModifyIndex);

  const waiter = newWaiter(scope, index, request);
  if (waiter instanceof Refusal) return waiter;
  const isFirst = !active.some((other) => isWaiting(other) && other.CreateIndex < waiter.CreateIndex);
  const isGranted = isFirst && fitsBeside(active.filter(occupiesSlot), waiter);
  if (!isGranted && request.WaitMs === 0) return progress("failed", index);

  if (adopted !== undefined) contenders.put(scope, index, adopted);
  contenders.put(scope, index, waiter);
  if (isGranted) scheduleHandover(scope, request.Key);
  completeWork(handOverLocks(scope, index));

  const reply = contenderProgress(scope, request);
  assert(
    reply.Status === "done" || reply.Status === "waiting",
    "an admitted session holds or awaits the lock",
  );
  return reply;
}

/** Represents the holder of a key that was acquired without the queue. */
export function plainHolder({ Key, Session, ModifyIndex }: DirEntry): Contender {
  return Contender.make({
    Key,
    Session,
    Mode: "exclusive",
    State: "holding",
    CreateIndex: ModifyIndex,
    ModifyIndex,
  });
}

/** Returns a row for the holder or the lock delay of a key without a queue. */
function plainOccupant(
  scope: Scope,
  index: number,
  { Key, DelayMs }: CoordinationRequest,
): Contender | undefined {
  const entry = kvs.get(scope, Key);
  if (entry !== undefined && entry.Session !== "") return plainHolder(entry);
  if (DelayMs === 0) return undefined;
  return Contender.make({
    Key,
    Mode: "exclusive",
    State: "delaying",
    TimeoutMs: DelayMs,
    ModifyIndex: index,
  });
}

/** Reports whether a holder's session may have ended after the leader looked up the lock delay. */
function mayHaveNewDelay(scope: Scope, { Key, Index }: CoordinationRequest): boolean {
  if (sessions.lastIndex(scope) <= Index) return false;
  const changedIndex =
    kvs.get(scope, Key)?.ModifyIndex ?? Math.max(deletionIndex(scope, Key), scope.maxIndex(deletionFloor));
  return changedIndex > Index;
}

function findConflict(
  active: readonly Contender[],
  earlier: Contender | undefined,
  { Mode, Limit }: CoordinationRequest,
): string | undefined {
  if (active[0]?.Mode === "barrier") return "it is a barrier";
  if (earlier !== undefined && earlier.Mode !== Mode) {
    return `the session must first release its ${earlier.Mode} lock`;
  }
  const other =
    Mode === "shared" ? active.find((row) => row.Mode === Mode && row.Limit !== Limit) : undefined;
  if (other === undefined) return undefined;
  return other.Limit === 0
    ? "it is shared without a limit"
    : `it is a semaphore with the limit ${other.Limit}`;
}
