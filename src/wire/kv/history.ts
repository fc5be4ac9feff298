/** Structs of the key history, a Proconsul extension. */
import type { Infer } from "../schema/codec.ts";
import { list, ptr } from "../schema/collections.ts";
import { bool, bytes, byteStr, durationText, str, u64, uint } from "../schema/scalars.ts";
import { field, struct } from "../schema/struct.ts";
import { instantMs } from "../schema/time.ts";
import { queryMeta, queryOptions } from "../structs/common.ts";
import { ChangeStamp, DirEntry } from "./structs.ts";
import { ItemCopy } from "../queues/item-copy.ts";

const emptyJson = { omitEmptyJson: true } as const;
const emptyWire = { omitEmptyWire: true } as const;
const omittedFlag = field(bool, { ...emptyJson, ...emptyWire });
/** Index of the namespace's last purge; 0 if the server knows of none. The reply's list already reflects it. */
const purgeIndex = field(uint, emptyWire);

const change = {
  Key: byteStr,
  /** Raft index of the change. */
  Version: uint,
  /** `set`, `revert`, `delete`, `expire` or `session`. */
  Operation: str,
  /** Absent for a value that is older than the history. */
  Time: field(instantMs, emptyJson),
  AccessorID: field(str, emptyJson),
  /** Name of that token, or else its description. Resolved on each read. */
  Author: field(str, emptyJson),
} as const;

/** A key's state after one change. */
export const KeyVersion = struct("KeyVersion", {
  ...change,
  Deleted: bool,
  Flags: u64,
  /** Value size in bytes. */
  Size: uint,
  /** Present only if requested and not empty. */
  Value: field(bytes, emptyJson),
  /** The value, its size and the flags were not kept. */
  ValueOmitted: omittedFlag,
});
export type KeyVersion = Infer<typeof KeyVersion>;

/** The deletion of a key. */
export const DeletedKey = struct("DeletedKey", {
  ...change,
  /** The version that was deleted, and the size of its value. */
  LastVersion: uint,
  Size: uint,
  /** The key's lock and expiry when it was deleted. */
  Session: field(str, emptyJson),
  ExpiresAt: field(instantMs, emptyJson),
  Item: field(ptr(ItemCopy), { ...emptyJson, ...emptyWire }),
  /** The deleted value was not kept, so the key cannot be restored. */
  ValueOmitted: omittedFlag,
  /** Other keys under the prefix that the same deletion removed, and that the history does not list. */
  Missing: field(uint, { ...emptyJson, ...emptyWire }),
  /** The server cannot count those keys, and the limits may have dropped some. */
  MayBeIncomplete: omittedFlag,
});
export type DeletedKey = Infer<typeof DeletedKey>;

/** Limits for the keys under a prefix. The longest matching prefix applies. */
export const KeyHistoryRule = struct("KeyHistoryRule", {
  Prefix: byteStr,
  /** Earlier values per key. 0 without `ListsChanges` turns the history off. */
  MaxVersions: uint,
  /** 0 for no limit. */
  MaxAge: durationText,
  /** Shared by all keys of the rule; 0 for no limit but the total. */
  MaxBytes: uint,
  /** With `MaxVersions` 0: lists the changes without their values. Earlier releases ignore it. */
  ListsChanges: omittedFlag,
});
export type KeyHistoryRule = Infer<typeof KeyHistoryRule>;

export const KeyHistoryLimits = struct("KeyHistoryLimits", {
  MaxTotalBytes: uint,
  Rules: list(KeyHistoryRule),
});
export type KeyHistoryLimits = Infer<typeof KeyHistoryLimits>;

/** Argument of KVS.Versions. */
export const KeyVersionsRequest = struct("KeyVersionsRequest", {
  Datacenter: str,
  Key: byteStr,
  /** Selects one version; 0 for all. */
  Version: uint,
  WithValues: bool,
  ...queryOptions,
});
export type KeyVersionsRequest = Infer<typeof KeyVersionsRequest>;

/** `Recording` is `on`, `changes`, `off` or `mixed-cluster`. */
export const KeyVersions = struct("KeyVersions", {
  Versions: list(KeyVersion),
  Recording: str,
  PurgeIndex: purgeIndex,
  ...queryMeta,
});
export type KeyVersions = Infer<typeof KeyVersions>;

/** Argument of KVS.Deleted. */
export const DeletedKeysRequest = struct("DeletedKeysRequest", {
  Datacenter: str,
  Prefix: byteStr,
  /** Pagination cursor: only keys after this one. */
  After: byteStr,
  Limit: uint,
  /** Includes the keys whose values were not kept. */
  All: field(bool, emptyWire),
  ...queryOptions,
});
export type DeletedKeysRequest = Infer<typeof DeletedKeysRequest>;

export const DeletedKeys = struct("DeletedKeys", {
  Keys: list(DeletedKey),
  /** Count regardless of cursor and limit. */
  Total: uint,
  /** Cursor for the next page; "" at the end. */
  Next: byteStr,
  Recording: str,
  PurgeIndex: purgeIndex,
  ...queryMeta,
});
export type DeletedKeys = Infer<typeof DeletedKeys>;

/** Argument of KVS.Revert. With `CAS`, the key must have `ModifyIndex`; 0 means that it must not exist. */
export const KeyRevertRequest = struct("KeyRevertRequest", {
  Datacenter: str,
  Key: byteStr,
  Version: uint,
  CAS: bool,
  ModifyIndex: uint,
  Token: str,
});
export type KeyRevertRequest = Infer<typeof KeyRevertRequest>;

/** Argument of KVS.Purge. */
export const KeyPurgeRequest = struct("KeyPurgeRequest", {
  Datacenter: str,
  Key: byteStr,
  IsPrefix: bool,
  Token: str,
});
export type KeyPurgeRequest = Infer<typeof KeyPurgeRequest>;

export const IndexedKeyHistoryLimits = struct("IndexedKeyHistoryLimits", {
  Limits: KeyHistoryLimits,
  ...queryMeta,
});

/** Argument of KVS.SetHistoryLimits. */
export const KeyHistoryLimitsRequest = struct("KeyHistoryLimitsRequest", {
  Datacenter: str,
  Limits: KeyHistoryLimits,
  Token: str,
});
export type KeyHistoryLimitsRequest = Infer<typeof KeyHistoryLimitsRequest>;

/** Argument of KVS.SetHistoryRule. */
export const KeyHistoryRuleRequest = struct("KeyHistoryRuleRequest", {
  Datacenter: str,
  Rule: KeyHistoryRule,
  Token: str,
});
export type KeyHistoryRuleRequest = Infer<typeof KeyHistoryRuleRequest>;

/** Body of log command 62. Op: `purge`, `purge-tree`, `discard`, `shrink`, or `trim` or `clock-step` at `Time`. */
export const KeyHistoryCommand = struct("KeyHistoryCommand", {
  Op: str,
  Key: byteStr,
  Time: instantMs,
  /** A purge compacts the history only if it must. Before format 7 it always did, and all servers must do the same. */
  SkipsCompaction: omittedFlag,
  /** For `trim`: also drops the listed changes of all namespaces, which a Raft peer lacks. */
  DropsListed: omittedFlag,
  /** For `clock-step`: `Time` as it would be without the step. */
  TimeBefore: field(instantMs, { omitEmptyWire: true, omitEmptyJson: true }),
});
export type KeyHistoryCommand = Infer<typeof KeyHistoryCommand>;

/** One change of a key, with the entry that it replaced; `null` if it created the key. */
export const KeyChange = struct("KeyChange", {
  Key: byteStr,
  Index: uint,
  Stamp: ChangeStamp,
  Before: ptr(DirEntry),
  /** A change of a queue item or a counter. */
  IsTransient: omittedFlag,
  /** The change is, or once was, under a rule with `ListsChanges`. Earlier releases do not have it. */
  IsListed: omittedFlag,
  /** `Before` has no value, flags or item. Implies `IsListed`. */
  IsBare: omittedFlag,
});
export type KeyChange = Infer<typeof KeyChange>;

/** A run of the history's changes in a snapshot. Each run repeats the history's clock and compaction threshold. */
export const KeyHistoryRecord = struct("KeyJournalRecord", {
  Time: instantMs,
  CompactAtBytes: uint,
  Changes: list(KeyChange),
  /** The run's listed changes, apart from the others: earlier releases would read a bare one as an empty value. */
  Listed: field(list(KeyChange), emptyWire),
  /** Position of each of `Listed` in the run. */
  ListedAt: field(list(uint), emptyWire),
  /** See `KvHistoryLog.listedBaseBytes`. */
  ListedBaseBytes: field(uint, emptyWire),
});
