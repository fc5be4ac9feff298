/** Barriers. The key is a counter of completed rounds, so a repeated or late arrival finds its round open. */
import type { CoordinationReply, CoordinationRequest } from "../../wire/locks/structs.ts";
import { DirEntry } from "../../wire/kv/structs.ts";
import { encodeCounter, parseCounter } from "../../domain/counter-value.ts";
import { kvSetCounter } from "../kv/kv.ts";
import { kvs } from "../kv/tables.ts";
import { Refusal } from "../store/refusal.ts";
import type { Scope } from "../store/scope.ts";
import { activeContenders, contenders, getContender, removeContender } from "./contenders.ts";
import { conflictingUse, contenderProgress, newWaiter, progress } from "./waiters.ts";
import { forgetPassage, passageIndex, recordPassage, type Arrival } from "./passages.ts";
import { assert } from "../../lib/assert.ts";

export function arriveAtBarrier(
  scope: Scope,
  index: number,
  request: CoordinationRequest,
): CoordinationReply | Refusal {
  const { Key, Limit, Round } = request;
  const entry = kvs.get(scope, Key) ?? DirEntry.make({ Key });
  const active = activeContenders(scope, Key);
  const [first = request] = active;
  if (entry.Session !== "" || first.Mode !== "barrier") return conflictingUse(Key, "it is a lock");

  const completed = parseCounter(entry.Value);
  if (completed === undefined) return conflictingUse(Key, "its value is not a number of rounds");
  if (completed >= Round) return progress("done", entry.ModifyIndex);
  if (first.Limit !== Limit || first.Round !== Round) {
    return conflictingUse(Key, `it awaits ${first.Limit} sessions in round ${first.Round}`);
  }

  const earlier = getContender(scope, request);
  if (active.filter((row) => row !== earlier).length + 1 >= Limit) {
    for (const row of [...active, request]) removeContender(scope, index, row);
    for (const row of active) recordPassage(scope, index, row);
    assert(activeContenders(scope, Key).length === 0, "an open barrier has no waiter");
    kvSetCounter(scope, index, { ...entry, Value: encodeCounter(BigInt(Round)) });
    return progress("done", index);
  }

  if (request.WaitMs === 0) return progress("failed", index);
  const waiter = newWaiter(scope, index, request);
  if (waiter instanceof Refusal) return waiter;

  forgetPassage(scope, request);
  contenders.put(scope, index, waiter);
  return progress("waiting", index);
}

/** Only the last arrival opens a barrier for its waiters; a write to its key does not. */
export function barrierProgress(scope: Scope, request: Arrival): CoordinationReply {
  const waiter = contenderProgress(scope, request);
  if (waiter.Status !== "failed") return waiter;
  const passedAt = passageIndex(scope, request);
  if (passedAt !== undefined) return progress("done", passedAt);
  const entry = kvs.get(scope, request.Key);
  const isOpen = entry !== undefined && (parseCounter(entry.Value) ?? 0n) >= request.Round;
  return isOpen ? progress("done", entry.ModifyIndex) : waiter;
}
