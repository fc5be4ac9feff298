/** Grants locks to their waiters, in order of arrival. */
import type { Contender } from "../../wire/structs/coordination.ts";
import { DirEntry } from "../../wire/structs/kv.ts";
import { onBehalfOf } from "../kv/history.ts";
import { kvAssign } from "../kv/kv.ts";
import { kvs } from "../kv/tables.ts";
import type { Scope } from "../store/scope.ts";
import {
  activeContenders,
  changedLocks,
  contenders,
  isWaiting,
  occupiesSlot,
  type ChangedLock,
} from "./contenders.ts";

/**
 * Serves the queues that the current command has changed. It runs last, because a later step of the command could
 * overwrite the new holder's value, delete its key or end its session.
 */
export function handOverLocks(scope: Scope, index: number): void {
  if (changedLocks.read(scope).locks.length === 0) return;
  let last: ChangedLock | undefined;
  for (const lock of changedLocks.write(scope).locks.splice(0)) {
    if (lock.key !== last?.key || lock.scope !== last.scope) handOver(lock, index);
    last = lock;
  }
}

/** Reports whether a contender can hold a lock beside its occupants, which all have one mode. */
export function fitsBeside(occupants: readonly Contender[], { Mode, Limit }: Contender): boolean {
  if (Mode === "barrier") return false;
  if (occupants.length === 0) return true;
  return Mode === "shared" && occupants[0]?.Mode === "shared" && (Limit === 0 || occupants.length < Limit);
}

function handOver(lock: ChangedLock, index: number): void {
  const { scope, key } = lock;
  const active = activeContenders(scope, key);
  const occupants = active.filter(occupiesSlot);
  for (const waiter of active.filter(isWaiting)) {
    if (!fitsBeside(occupants, waiter)) break;
    occupants.push(grant(lock, index, waiter));
  }
}

/** The key names its latest holder, also in shared mode, because Consul's clients take it for free otherwise. */
function grant({ scope, timeMs: Time }: ChangedLock, index: number, waiter: Contender): Contender {
  const { Key, Value, Flags, Session, AccessorID } = waiter;
  const LockIndex = (kvs.get(scope, Key)?.LockIndex ?? 0) + 1;
  const entry = DirEntry.make({ Key, Value, Flags, Session, LockIndex });
  onBehalfOf(scope, { Time, AccessorID, Cause: "" }, () => kvAssign(scope, index, entry));
  const holder = { ...waiter, State: "holding", Value: null, TimeoutMs: 0, Since: Time, ModifyIndex: index };
  contenders.put(scope, index, holder);
  return holder;
}
