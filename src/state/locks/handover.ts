/** Grants locks to their waiters, in order of arrival. */
import type { Contender } from "../../wire/locks/structs.ts";
import { DirEntry } from "../../wire/kv/structs.ts";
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
import { assert } from "../../lib/assert.ts";
import { escapeKey } from "../store/escape-key.ts";
import type { MaybeSliced, SlicedWork } from "../../lib/async/sliced-work.ts";

/**
 * Serves the queues that the current command has changed. It runs last, because a later step of the command could
 * overwrite the new holder's value, delete its key or end its session.
 */
export function handOverLocks(scope: Scope, index: number): MaybeSliced<void> {
  return changedLocks.read(scope).locks.length === 0 ? undefined : handOverChanged(scope, index);
}

function* handOverChanged(scope: Scope, index: number): SlicedWork<void> {
  let last: ChangedLock | undefined;
  for (const lock of changedLocks.write(scope).locks.splice(0)) {
    if (lock.key !== last?.key || lock.scope !== last.scope) handOver(lock, index);
    last = lock;
    yield;
  }
  assert(changedLocks.read(scope).locks.length === 0, "a grant frees no lock");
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
  let holder: Contender | undefined;
  for (const waiter of active.filter(isWaiting)) {
    if (!fitsBeside(occupants, waiter)) break;
    holder = grant(lock, index, waiter);
    occupants.push(holder);
  }
  if (holder !== undefined) assertGranted(scope, holder);
}

/** Checks CO1 and CO3 on the stored rows. Claims only what a grant establishes, since a snapshot may hold any rows. */
function assertGranted(scope: Scope, { Key, Session, Mode, Limit }: Contender): void {
  const count = contenders.ownedBy(scope, escapeKey(Key)).filter(occupiesSlot).length;
  assert(Mode !== "barrier", "a barrier has no holder");
  if (Mode === "shared") assert(Limit === 0 || count <= Limit, "a semaphore stays within its limit");
  else assert(count === 1, "an exclusive holder is the only occupant");
  assert(kvs.get(scope, Key)?.Session === Session, "the key names its latest holder");
}

/** The key names its latest holder, also in shared mode, because Consul's clients take it for free otherwise. */
function grant({ scope, timeMs: Time }: ChangedLock, index: number, waiter: Contender): Contender {
  const { Key, Value, Flags, Session, AccessorID } = waiter;
  const LockIndex = (kvs.get(scope, Key)?.LockIndex ?? 0) + 1;
  const entry = DirEntry.make({ Key, Value, Flags, Session, LockIndex });
  onBehalfOf(scope, { Time, AccessorID, Cause: "" }, () => kvAssign(scope, index, entry));
  const holder: Contender = {
    ...waiter,
    State: "holding",
    Value: null,
    TimeoutMs: 0,
    Since: Time,
    ModifyIndex: index,
  };
  contenders.put(scope, index, holder);
  return holder;
}
