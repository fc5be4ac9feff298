/** Arrival, timeout and progress of the waiters of locks and barriers. */
import * as codes from "../../domain/errors/codes.ts";
import { lockSessionsMax, placeRetentionMs } from "../../domain/kv-limits.ts";
import type { ByteString } from "../../lib/bytes/byte-string.ts";
import { quoteGoBytes } from "../../lib/go/quote.ts";
import {
  applyAgain,
  type Contender,
  type CoordinationReply,
  type CoordinationRequest,
} from "../../wire/locks/structs.ts";
import { ownedValue } from "../kv/tables.ts";
import { Refusal } from "../store/refusal.ts";
import type { Scope } from "../store/scope.ts";
import {
  contenders,
  getContender,
  isHolding,
  isWaiting,
  removeContender,
  type ContenderId,
} from "./contenders.ts";
import { escapeKey } from "../store/escape-key.ts";

export function progress(Status: CoordinationReply["Status"], StatusIndex: number): CoordinationReply {
  return { Status, StatusIndex, Item: null, Limits: null };
}

/** Depends on one row, so that a handover wakes one waiter. */
export function contenderProgress(scope: Scope, id: ContenderId): CoordinationReply {
  const row = getContender(scope, id);
  if (row === undefined || row.State === "delaying") return progress("failed", contenders.lastIndex(scope));
  if (isHolding(row)) return progress("done", row.ModifyIndex);
  return progress(isWaiting(row) ? "waiting" : applyAgain, row.ModifyIndex);
}

export function conflictingUse(key: ByteString, reason: string): Refusal {
  return new Refusal(`${codes.conflictingUse.text} ${quoteGoBytes(key)}: ${reason}`);
}

/** Builds the row of a request without storing it. A session that is already in the queue keeps its place. */
export function newWaiter(scope: Scope, index: number, request: CoordinationRequest): Contender | Refusal {
  const { Key, Session, Mode, Limit, Round, Flags, Stamp } = request;
  const earlier = getContender(scope, request);
  if (earlier === undefined && contenders.ownedBy(scope, escapeKey(Key)).length >= lockSessionsMax) {
    return new Refusal(
      `${codes.queueFull.text} ${quoteGoBytes(Key)}: at most ${lockSessionsMax} can hold or await it`,
    );
  }
  return {
    Key,
    Session,
    Mode,
    Limit,
    Round,
    Value: ownedValue(request.Value),
    Flags,
    State: "waiting",
    TimeoutMs: request.WaitMs,
    Since: earlier?.Since ?? Stamp?.Time ?? 0,
    AccessorID: Stamp?.AccessorID ?? "",
    CreateIndex: earlier?.CreateIndex ?? index,
    ModifyIndex: index,
  };
}

/** Pauses a waiter whose request has ended, unless it was served or a later request has taken over. */
export function pauseWaiter(scope: Scope, index: number, request: CoordinationRequest): void {
  const row = getContender(scope, request);
  if (row?.ModifyIndex !== request.Index || !isWaiting(row)) return;
  removeContender(scope, index, row);
  contenders.put(scope, index, {
    ...row,
    State: "paused",
    Value: null,
    TimeoutMs: placeRetentionMs,
    ModifyIndex: index,
  });
}

/** Ends the state of a contender whose timeout has passed, unless it has changed since. */
export function expireContender(scope: Scope, index: number, request: CoordinationRequest): void {
  const row = getContender(scope, request);
  if (row?.ModifyIndex !== request.Index || isHolding(row)) return;
  if (isWaiting(row)) pauseWaiter(scope, index, request);
  else removeContender(scope, index, row);
}
