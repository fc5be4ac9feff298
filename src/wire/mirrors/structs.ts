/** Structs of mirrors, a Proconsul extension. */
import type { DeletionReason, MirrorState } from "../../domain/mirrors.ts";
import type { Codec, Infer } from "../schema/codec.ts";
import { list, ptr } from "../schema/collections.ts";
import { namespacedStruct } from "../schema/namespaced.ts";
import { bool, bytes, byteStr, durationText, str, u64, uint } from "../schema/scalars.ts";
import { added, field, struct } from "../schema/struct.ts";
import { instantMs } from "../schema/time.ts";
import { queryMeta, queryOptions, raftIndex } from "../structs/common.ts";
import { stamped } from "../kv/structs.ts";
import { features } from "../gossip/features.ts";

const emptyJson = { omitEmptyJson: true } as const;

const settings = {
  Name: str,
  From: list(str),
  Prefix: byteStr,
  TargetPrefix: byteStr,
  /** Prefixes of source keys. */
  Exclude: list(byteStr),
  SourceNamespace: str,
  Delay: durationText,
  MaxDeletePercent: uint,
} as const;

const publicTls = { CACert: str, ClientCert: str, ServerName: str } as const;

/** A null `PrivateKey` keeps the stored one. */
export const MirrorTls = struct("MirrorTls", { ...publicTls, PrivateKey: ptr(str) });
export type MirrorTls = Infer<typeof MirrorTls>;

/** A mirror as it is written. A null `Token` keeps the stored one. */
export const MirrorDefinition = struct("MirrorDefinition", { ...settings, Token: ptr(str), TLS: MirrorTls });
export type MirrorDefinition = Infer<typeof MirrorDefinition>;

/** A deletion that awaits confirmation. `ID` is a digest of all its keys, and `Keys` has the first few. */
export const MirrorDeletion = struct("MirrorDeletion", {
  ID: str,
  Reason: str as Codec<DeletionReason>,
  Count: uint,
  Total: uint,
  Keys: list(byteStr),
  Time: instantMs,
});
export type MirrorDeletion = Infer<typeof MirrorDeletion>;

export const MirrorStatus = struct("MirrorStatus", {
  State: str as Codec<MirrorState>,
  Address: str,
  SourceIndex: uint,
  Keys: uint,
  /** Queue items among the keys that are ready here. The source may have them as delayed items or dead letters. */
  ReadyItems: field(uint, emptyJson),
  Pending: uint,
  Lag: durationText,
  LastSync: field(instantMs, emptyJson),
  LastError: field(str, emptyJson),
  LastErrorAt: field(instantMs, emptyJson),
  Deletion: field(ptr(MirrorDeletion), emptyJson),
  UpstreamState: field(str, emptyJson),
  SourceRestoredAt: field(instantMs, emptyJson),
  Warnings: field(list(str), emptyJson),
});
export type MirrorStatus = Infer<typeof MirrorStatus>;

export const MirrorTlsInfo = struct("MirrorTlsInfo", publicTls);

/** A mirror as it is read. It has no field for a secret. */
export const Mirror = namespacedStruct("Mirror", {
  ...settings,
  HasToken: bool,
  TLS: MirrorTlsInfo,
  Status: MirrorStatus,
  ...raftIndex,
});
export type Mirror = Infer<typeof Mirror>;

const feedRange = { Cluster: str, Namespace: str, Prefix: byteStr, Path: byteStr } as const;

const StoredFeed = struct("StoredMirrorFeed", feedRange);

/** See `SourceFeed`. */
export const MirrorFeed = struct("MirrorFeed", {
  ...feedRange,
  State: field(str, emptyJson),
  LagSeconds: field(uint, emptyJson),
});
export type MirrorFeed = Infer<typeof MirrorFeed>;

export const MirrorProgress = struct("MirrorProgress", {
  /** Index of the last change of the mirror or its keys that the mirror did not make itself. */
  Generation: uint,
  /** Index of the last `advance`. */
  AdvanceIndex: uint,
  /** The keys equal the source's at this position; "" if they must be compared. */
  Position: str,
  SourceIndex: uint,
  /** Time of the last `advance`; 0 before the first copy. */
  SyncedAt: instantMs,
  /** The recent maximum of the key count, and the last time that the count was there. */
  PeakKeys: uint,
  PeakAt: instantMs,
});
export type MirrorProgress = Infer<typeof MirrorProgress>;

/** Snapshot record 56. */
export const StoredMirror = struct("StoredMirror", {
  ...settings,
  Token: str,
  TLS: struct("StoredMirrorTls", { ...publicTls, PrivateKey: str }),
  /** 0 unless it is paused. */
  PausedAt: field(instantMs, emptyJson),
  Deletion: ptr(MirrorDeletion),
  /** ID of a deletion that the next `advance` may make. */
  Confirmed: str,
  Feeds: list(StoredFeed),
  /** Time at which the feeds last showed a restore; 0 if none did since the last `put`. */
  SourceRestoredAt: field(instantMs, added("proconsul", features.sourceRestores.level)),
  Progress: MirrorProgress,
  ...raftIndex,
});
export type StoredMirror = Infer<typeof StoredMirror>;

export const MirroredEntry = struct("MirroredEntry", { Key: byteStr, Flags: u64, Value: bytes });
export type MirroredEntry = Infer<typeof MirroredEntry>;

export type MirrorOp = "put" | "delete" | "pause" | "resume" | "feeds" | "hold" | "advance";

/** Body of log command 56. */
export const MirrorCommand = struct("MirrorCommand", {
  Op: str as Codec<MirrorOp>,
  Name: str,
  /** That of the mirror which the leader checked; 0 for none. */
  ModifyIndex: uint,
  /** For `put`. */
  Mirror: ptr(StoredMirror),
  /** For `pause`, and for `feeds` that show a restore. */
  Time: instantMs,
  /** For `resume`. */
  Confirm: str,
  Feeds: list(StoredFeed),
  /** For `hold`. Null lets a stopped mirror run again. */
  Deletion: ptr(MirrorDeletion),
  /** For `hold` and `advance`. Its `Generation` and `AdvanceIndex` must be the stored ones. */
  Progress: ptr(MirrorProgress),
  Puts: list(MirroredEntry),
  Deletes: list(byteStr),
  ...stamped,
});
export type MirrorCommand = Infer<typeof MirrorCommand>;

/** Argument of Mirror.List. A `Name` selects one. */
export const MirrorListRequest = struct("MirrorListRequest", { Datacenter: str, Name: str, ...queryOptions });
export type MirrorListRequest = Infer<typeof MirrorListRequest>;

export const IndexedMirrors = struct("IndexedMirrors", { Mirrors: list(Mirror), ...queryMeta });
export type IndexedMirrors = Infer<typeof IndexedMirrors>;

/** Argument of Mirror.Write. With `CAS`, the mirror must have `ModifyIndex`; 0 means that it must not exist. */
export const MirrorWriteRequest = struct("MirrorWriteRequest", {
  Datacenter: str,
  Mirror: MirrorDefinition,
  CAS: bool,
  ModifyIndex: uint,
  Token: str,
});
export type MirrorWriteRequest = Infer<typeof MirrorWriteRequest>;

/** Argument of Mirror.Delete, Mirror.Pause and Mirror.Resume. */
export const MirrorRequest = struct("MirrorRequest", {
  Datacenter: str,
  Name: str,
  Confirm: str,
  Token: str,
});
export type MirrorRequest = Infer<typeof MirrorRequest>;

export const MirrorFeedsRequest = struct("MirrorFeedsRequest", {
  Datacenter: str,
  Prefix: byteStr,
  ...queryOptions,
});
export type MirrorFeedsRequest = Infer<typeof MirrorFeedsRequest>;

export const MirrorFeeds = struct("MirrorFeeds", { Feeds: list(MirrorFeed) });
