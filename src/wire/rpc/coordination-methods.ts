/** RPCs of locks, queues, barriers and extended transactions. An older server lacks their names, and refuses them. */
import { bool } from "../schema/scalars.ts";
import { DCSpecificRequest } from "../structs/common.ts";
import {
  CoordinationReply,
  CoordinationRequest,
  LockList,
  LockListRequest,
  ProgressReply,
  ProgressRequest,
} from "../structs/coordination.ts";
import { TxnReadRequest, TxnReadResponse, TxnRequest, TxnResponse } from "../structs/txn.ts";
import { olderServerText } from "./error-text.ts";
import { read, write } from "./method.ts";

export const coordinationApply = write("Coordination.Apply", CoordinationRequest, CoordinationReply);
export const coordinationProgress = read("Coordination.Progress", ProgressRequest, ProgressReply);
export const coordinationLocks = read("Coordination.Locks", LockListRequest, LockList);
export const coordinationStatus = read("Coordination.Status", DCSpecificRequest, bool);
export const txnApplyExtended = write("Txn.ApplyExtended", TxnRequest, TxnResponse);
export const txnReadExtended = read("Txn.ReadExtended", TxnReadRequest, TxnReadResponse);

/** Follows "The" in the refusal while a server lacks these methods. */
export const coordinationFeature = { noun: "coordination", name: "API" } as const;
const subject = `The ${coordinationFeature.noun} ${coordinationFeature.name}`;

export const invalidRequestText = "Invalid request";
export const invalidSessionText = "invalid session";
export const conflictingUseText = "Conflicting use of key";
export const usedKeyText = "The idempotency key was already used";
export const queueFullText = "Too many sessions at key";

/** HTTP statuses of the refusals, by the start of their message. */
export const coordinationRefusals = {
  errors: {
    [invalidRequestText]: 400,
    [invalidSessionText]: 400,
    [conflictingUseText]: 409,
    [usedKeyText]: 422,
    [queueFullText]: 429,
    [subject]: 501,
  },
  unsupported: `${subject} ${olderServerText}: one does not`,
} as const;
