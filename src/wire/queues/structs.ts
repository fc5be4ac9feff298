/** Structs of the settings, status and dead letters of work queues, which are Proconsul extensions. */
import type { Infer } from "../schema/codec.ts";
import { list, ptr } from "../schema/collections.ts";
import { namespacedStruct } from "../schema/namespaced.ts";
import { bool, bytes, byteStr, durationNs, durationText, oneOf, str, u64, uint } from "../schema/scalars.ts";
import { added, field, struct } from "../schema/struct.ts";
import { instantMs } from "../schema/time.ts";
import { queryMeta, queryOptions, raftIndex } from "../structs/common.ts";
import { entryFields, idempotent, stamped } from "../kv/structs.ts";
import { coordinationOutcome, CoordinationReply } from "../locks/structs.ts";
import { features } from "../gossip/features.ts";

const optional = { omitEmptyJson: true } as const;

/** Snapshot record 55. */
export const QueueSettings = struct("QueueSettings", {
  Prefix: byteStr,
  /** 0 for no limit. */
  MaxAttempts: uint,
  /** 0 counts a stall as a failed attempt. */
  MaxStalls: field(uint, added("proconsul", features.queueStalls.level)),
  Backoff: durationText,
  MaxBackoff: durationText,
  ...raftIndex,
});
export type QueueSettings = Infer<typeof QueueSettings>;

/** The response to a claim. `Backoff` is present if the queue has settings. */
export const ClaimedItem = namespacedStruct("ClaimedItem", {
  ...entryFields,
  Attempts: uint,
  MaxAttempts: field(uint, optional),
  Stalls: field(uint, optional),
  MaxStalls: field(uint, optional),
  Backoff: field(ptr(durationText), optional),
  Reason: field(str, optional),
});
export type ClaimedItem = Infer<typeof ClaimedItem>;

const ackOutcome = { Acknowledged: bool, Next: field(ptr(ClaimedItem), optional) };
export const FurtherAckOutcome = struct("FurtherAckOutcome", ackOutcome);
export type FurtherAckOutcome = Infer<typeof FurtherAckOutcome>;

/** The response to an acknowledgement with `?next`. */
export const AckOutcome = struct("AckOutcome", {
  ...ackOutcome,
  ClaimError: field(str, optional),
  Also: field(list(FurtherAckOutcome), optional),
});

const claim = { Key: byteStr, Session: str };
const Claim = struct("Claim", claim);
export type Claim = Infer<typeof Claim>;

/** Argument of Queue.Advance and body of log command 54. `Key` is the item to acknowledge. */
export const AdvanceRequest = struct("AdvanceRequest", {
  Datacenter: str,
  ...claim,
  /** Further items of the queue. An older server would ignore them: see `features.sharedAdvances`. */
  Also: field(list(Claim), { omitEmptyWire: true }),
  Token: str,
  ...idempotent,
  ...stamped,
});
export type AdvanceRequest = Infer<typeof AdvanceRequest>;

export const AdvanceReply = struct("AdvanceReply", {
  ...coordinationOutcome,
  /** A reply for each further item; `null` if the leader has left them alone. */
  Also: field(list(CoordinationReply), { omitEmptyWire: true }),
});
export type AdvanceReply = Infer<typeof AdvanceReply>;

export const QueueStatus = struct("QueueStatus", {
  Prefix: byteStr,
  Ready: uint,
  Claimed: uint,
  Delayed: uint,
  Dead: uint,
  /** Time since which the oldest ready or claimed item has waited; 0 if there is none, or it is unknown. */
  OldestAt: field(instantMs, optional),
  Settings: field(ptr(QueueSettings), optional),
});
export type QueueStatus = Infer<typeof QueueStatus>;

export const DeadLetter = struct("DeadLetter", {
  Key: byteStr,
  Value: bytes,
  Flags: u64,
  Attempts: uint,
  Stalls: field(uint, optional),
  Reason: str,
  Time: field(instantMs, optional),
  ExpiresAt: field(instantMs, optional),
});
export type DeadLetter = Infer<typeof DeadLetter>;

/** Argument of Queue.Status and Queue.DeadLetters. Only the first reads `IsPrefix`. */
export const QueueListRequest = struct("QueueListRequest", {
  Datacenter: str,
  Key: byteStr,
  IsPrefix: bool,
  After: byteStr,
  Limit: uint,
  ...queryOptions,
});
export type QueueListRequest = Infer<typeof QueueListRequest>;

export const QueueList = struct("QueueList", { Queues: list(QueueStatus), Next: byteStr, ...queryMeta });
export type QueueList = Infer<typeof QueueList>;

export const DeadLetterList = struct("DeadLetterList", {
  Letters: list(DeadLetter),
  Next: byteStr,
  ...queryMeta,
});
export type DeadLetterList = Infer<typeof DeadLetterList>;

/** Argument of Queue.Apply and body of log command 55. */
export const QueueRequest = struct("QueueRequest", {
  Datacenter: str,
  /** Only the leader proposes `wake`. */
  Op: oneOf<"configure" | "reset" | "retry" | "discard" | "wake">(),
  /** The queue's prefix. For `retry` and `discard` without `IsPrefix`, the item. */
  Key: byteStr,
  IsPrefix: bool,
  /** Set by the leader: the last dead letter that an earlier command of the request has handled. */
  After: byteStr,
  /** `null` keeps a setting. */
  MaxAttempts: ptr(uint),
  MaxStalls: field(ptr(uint), added("proconsul", features.queueStalls.level)),
  Backoff: ptr(durationNs),
  MaxBackoff: ptr(durationNs),
  /** `wake` ends the delays that are due at this time. */
  Time: instantMs,
  Token: str,
  ...stamped,
});
export type QueueRequest = Infer<typeof QueueRequest>;

export const QueueReply = struct("QueueReply", {
  /** Number of changed items or deleted settings. */
  Count: uint,
  /** `After` for the next command; "" if no dead letter is left. */
  Next: byteStr,
  Settings: ptr(QueueSettings),
});
export type QueueReply = Infer<typeof QueueReply>;
