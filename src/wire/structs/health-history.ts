/** Structs of the health history, a Proconsul extension. */
import type { Infer } from "../schema/codec.ts";
import { list } from "../schema/collections.ts";
import { bareName, bool, str, uint } from "../schema/scalars.ts";
import { field, struct } from "../schema/struct.ts";
import { instantMs } from "../schema/time.ts";
import { queryMeta, queryOptions } from "./common.ts";

const transitionMembers = {
  Node: str,
  CheckID: str,
  Name: str,
  ServiceID: str,
  ServiceName: bareName,
  From: str,
  To: str,
  Output: str,
  /** By the leader's clock; absent if the command carried no time. */
  Time: field(instantMs, { omitEmptyJson: true }),
  Index: uint,
};

/** One status change of a check. It names the check's owner at that time, which decides who may read it. */
export const HealthTransition = struct("HealthTransition", transitionMembers);
export type HealthTransition = Infer<typeof HealthTransition>;

/** Argument of Health.History. Empty selectors match all. */
export const HealthHistoryRequest = struct("HealthHistoryRequest", {
  Datacenter: str,
  Service: bareName,
  ServiceID: str,
  Node: str,
  CheckID: str,
  Limit: uint,
  ...queryOptions,
});
export type HealthHistoryRequest = Infer<typeof HealthHistoryRequest>;

export const HealthHistory = struct("HealthHistory", {
  /** Newest first. */
  Transitions: list(HealthTransition),
  /** Count regardless of the limit. */
  Total: uint,
  IsRecording: bool,
  ...queryMeta,
});
export type HealthHistory = Infer<typeof HealthHistory>;

/** A run of the history log's transitions in a snapshot. Each run repeats the compaction threshold. */
export const HealthHistoryRecord = struct("HealthJournalRecord", {
  CompactAtBytes: uint,
  Transitions: list(HealthTransition),
});

/** Like `HealthHistoryRecord`, for a history from which deregistrations erase outputs. */
export const ErasableHealthRecord = struct("ErasableHealthRecord", {
  CompactAtBytes: uint,
  ErasedIndex: uint,
  Transitions: list(
    struct("RecordedTransition", { ...transitionMembers, IsErasable: field(bool, { omitEmptyWire: true }) }),
  ),
});
