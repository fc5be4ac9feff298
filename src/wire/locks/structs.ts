/** Structs of lock queues, barriers and work queues, which are Proconsul extensions. */
import type { Infer } from "../schema/codec.ts";
import { list, ptr } from "../schema/collections.ts";
import { bool, bytes, byteStr, durationNs, durationText, oneOf, str, u64, uint } from "../schema/scalars.ts";
import { added, field, struct } from "../schema/struct.ts";
import { instantMs } from "../schema/time.ts";
import { queryMeta, queryOptions, raftIndex } from "../structs/common.ts";
import { DirEntry, stamped } from "../kv/structs.ts";
import { features } from "../gossip/features.ts";

const optional = { omitEmptyJson: true } as const;

/** "" in an operation that needs none. */
const mode = oneOf<"exclusive" | "shared" | "barrier" | "">();
/** Only the leader proposes `expire`. */
const operation = oneOf<"acquire" | "arrive" | "pause" | "claim" | "ack" | "release" | "expire">();

const wanted = {
  Key: byteStr,
  Session: str,
  Mode: mode,
  /** Slots of a semaphore, or sessions that open a barrier; 0 for other locks. */
  Limit: uint,
  /** Round of a barrier, from 1. */
  Round: uint,
  /** Written to the key, with the flags, when the lock is granted. */
  Value: bytes,
  Flags: u64,
} as const;

/** A session's place at a lock or barrier; snapshot record 63. `CreateIndex` orders the queue. */
export const Contender = struct("Contender", {
  ...wanted,
  /** See `src/state/locks/contenders.ts`. */
  State: oneOf<"waiting" | "paused" | "holding" | "delaying">(),
  /** Time after which the leader ends this state, unless that is `holding`. */
  TimeoutMs: uint,
  /** The leader's time of the arrival or the grant; 0 if unknown. */
  Since: instantMs,
  /** Author of the value, for the key history. */
  AccessorID: str,
  ...raftIndex,
});
export type Contender = Infer<typeof Contender>;

/** Argument of Coordination.Apply and body of log command 63. */
export const CoordinationRequest = struct("CoordinationRequest", {
  Datacenter: str,
  Op: operation,
  ...wanted,
  /** 0 does not join the queue. */
  WaitMs: uint,
  /** For `pause` and `expire`, the contender's `ModifyIndex`. For `acquire`, the KV index as of `DelayMs`. */
  Index: uint,
  /** Remaining lock delay of the key, which only the leader knows. */
  DelayMs: uint,
  /** For `release`: replaces the queue's backoff. */
  Delay: field(ptr(durationNs), added("proconsul", features.queues.level)),
  /** For `release`. Older servers ignore it. */
  Reason: field(str, { omitEmptyWire: true }),
  /** For `release`: undoes the claim. Older servers ignore it, and the leader clears it while one is a member. */
  IsUncounted: field(bool, { omitEmptyWire: true }),
  Token: str,
  ...stamped,
});
export type CoordinationRequest = Infer<typeof CoordinationRequest>;

/**
 * Status that tells the waiting agent to send its request again: a paused waiter then resumes, and a worker claims its
 * item. Agents of all releases know it by this text.
 */
export const applyAgain = "paused";

const progress = {
  /** `stale` asks the leader to propose the request again, and reaches no caller. */
  Status: oneOf<"done" | "waiting" | typeof applyAgain | "failed" | "stale">(),
  /** Index at which the status began. For an acquisition that is done, this is the fencing token. */
  StatusIndex: uint,
} as const;

/** The queue's settings as they apply to a claimed item: `Backoff` follows if this attempt fails. */
const AttemptLimits = struct("AttemptLimits", {
  MaxAttempts: uint,
  MaxStalls: field(uint, { omitEmptyWire: true }),
  Backoff: durationNs,
});

export const coordinationOutcome = {
  ...progress,
  Item: ptr(DirEntry),
  Limits: field(ptr(AttemptLimits), { omitEmptyWire: true }),
};

export const CoordinationReply = struct("CoordinationReply", coordinationOutcome);
export type CoordinationReply = Infer<typeof CoordinationReply>;

/** Argument of Coordination.Progress. `Op` is `acquire`, `arrive` or `claim`. */
export const ProgressRequest = struct("ProgressRequest", {
  Datacenter: str,
  Op: operation,
  Key: byteStr,
  Session: str,
  Round: uint,
  ...queryOptions,
});
export type ProgressRequest = Infer<typeof ProgressRequest>;

export const ProgressReply = struct("ProgressReply", { ...progress, ...queryMeta });

/** A holder or waiter in the format of the HTTP API. */
export const LockParty = struct("LockParty", {
  Session: str,
  Name: field(str, optional),
  Node: field(str, optional),
  Mode: mode,
  Limit: field(uint, optional),
  Index: uint,
  Since: field(instantMs, optional),
  LockDelay: field(durationText, optional),
});
export type LockParty = Infer<typeof LockParty>;

export const LockState = struct("LockState", {
  Key: byteStr,
  Holders: list(LockParty),
  Waiters: list(LockParty),
});
export type LockState = Infer<typeof LockState>;

export const LockListRequest = struct("LockListRequest", {
  Datacenter: str,
  Key: byteStr,
  IsPrefix: bool,
  /** Lists only this session. Requires one key. */
  Session: str,
  After: byteStr,
  Limit: uint,
  ...queryOptions,
});
export type LockListRequest = Infer<typeof LockListRequest>;

export const LockList = struct("LockList", { Locks: list(LockState), Next: byteStr, ...queryMeta });
export type LockList = Infer<typeof LockList>;
