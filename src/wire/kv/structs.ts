/** Key/value structs. Source: protocol reference, RPC section 9. */
import type { Codec, Infer } from "../schema/codec.ts";
import { list, ptr } from "../schema/collections.ts";
import { namespacedStruct } from "../schema/namespaced.ts";
import { bool, bytes, byteStr, durationNs, oneOf, str, u64, uint } from "../schema/scalars.ts";
import { added, field, rare, struct, type StructCodec, type StructValue } from "../schema/struct.ts";
import { instantMs } from "../schema/time.ts";
import { queryMeta, queryOptions, raftIndex } from "../structs/common.ts";
import { features } from "../gossip/features.ts";

/** State of a sequence key as an item of a work queue; see `src/state/queues/item-state.ts`. */
export const QueueItem = struct("QueueItem", {
  /** "" for a ready or claimed item. */
  State: field(oneOf<"" | "delayed" | "dead">(), { omitEmptyWire: true }),
  /** Time since which it waits for a worker, or is a dead letter; 0 if unknown. */
  Since: field(instantMs, { omitEmptyWire: true }),
  /** End of its delay. */
  DueAt: field(instantMs, { omitEmptyWire: true }),
  /** Cause of its last failed attempt. */
  Reason: field(str, { omitEmptyWire: true }),
  /** Claims that ended with their session while the queue had `MaxStalls`. */
  Stalls: field(uint, added("proconsul", features.queueStalls.level)),
});
export type QueueItem = Infer<typeof QueueItem>;

/** `ExpiresAt` is a Proconsul extension that Consul ignores: the expiry time, or 0 (omitted) for never. */
export const entryFields = {
  LockIndex: uint,
  Key: byteStr,
  Flags: u64,
  Value: bytes,
  Session: field(str, { omitEmptyJson: true }),
  ...raftIndex,
  ExpiresAt: field(instantMs, { omitEmptyJson: true, omitEmptyWire: true, selectable: false }),
} as const;

/** Fields that only the FSM sets. It ignores them in a request, as Consul and older servers do everywhere. */
interface EntryUse {
  readonly Item?: QueueItem | undefined;
  /** The value comes from `add`, or is the round of a barrier. */
  readonly IsCounter?: boolean | undefined;
}

/** A KV entry. */
export const DirEntry = namespacedStruct("DirEntry", {
  ...entryFields,
  Item: rare(QueueItem),
  IsCounter: rare(bool),
}) as StructCodec<StructValue<typeof entryFields> & EntryUse & { readonly Namespace?: string }>;
export type DirEntry = Infer<typeof DirEntry>;

const stampFields = {
  Time: instantMs,
  AccessorID: field(str, { omitEmptyWire: true }),
  Cause: field(str, { omitEmptyWire: true }),
} as const;

interface StampFlags {
  readonly KeepsAttempts?: boolean | undefined;
  readonly Lists?: boolean | undefined;
  readonly Inherits?: boolean | undefined;
}

/**
 * Time and author of a change, for the histories. `Cause` is "", `revert`, `expire` or `session` for keys, and one of
 * `domain/removal-causes.ts` for the catalog. ACLs have `login`, `invitation`, `expired` and `replicated`.
 */
export const ChangeStamp = struct("ChangeStamp", {
  ...stampFields,
  /** The command's writes keep the `LockIndex` of a claimed item. Requires `features.queueStalls`. */
  KeepsAttempts: rare(bool),
  /** No Raft peer is below `features.bareChanges`. No history stores this flag. */
  Lists: rare(bool),
  /** A token's entry in the timeline includes the defaults of its namespace. No history stores this flag. */
  Inherits: rare(bool),
}) as StructCodec<StructValue<typeof stampFields> & StampFlags>;
export type ChangeStamp = Infer<typeof ChangeStamp>;

/** Field of the commands that can change keys. The leader overwrites it, and Consul ignores it. */
export const stamped = { Stamp: field(ptr(ChangeStamp), { omitEmptyWire: true, json: null }) } as const;

/** Operations of KVS.Apply. */
export type KvOp = "set" | "delete" | "delete-cas" | "delete-tree" | "cas" | "lock" | "unlock";

/** Hashes of an idempotency key and of its operations. `TimeMs` is on a clock that only receipts share. */
export const receiptHead = { ID: str, Digest: str, TimeMs: uint } as const;

/** Set by the leader: the write evicts results before keys. Requires `features.lastingReceipts`. */
export const receiptRules = { OutlastsResults: rare(bool) } as const;
export interface ReceiptRules {
  readonly OutlastsResults?: boolean | undefined;
}

const ReceiptHead = struct("ReceiptHead", {
  ...receiptHead,
  ...receiptRules,
  /** The only field that a caller sets: the time since its first attempt. It never reaches the log. */
  AgeMs: rare(uint),
}) as StructCodec<StructValue<typeof receiptHead> & ReceiptRules & { readonly AgeMs?: number | undefined }>;

const wireOnly = { omitEmptyWire: true, json: null } as const;

/** Fields of a write. The leader replaces `IdempotencyKey` with `Idempotency`. Older servers ignore both. */
export const idempotent = {
  IdempotencyKey: field(str, wireOnly),
  Idempotency: field(ptr(ReceiptHead), wireOnly),
} as const;

/** Requests a `cas` with `KeepsTtl`. An older leader refuses this operation, but would ignore the field. */
export const casKeepingTtl = "cas-keep-ttl";

const requestFields = {
  Datacenter: str,
  Op: str,
  DirEnt: DirEntry,
  Token: str,
  TTL: field(durationNs, { omitEmptyWire: true }),
  /** Asks for the log index in place of `true`. Consul ignores it, and it never reaches the log. */
  ReturnsIndex: field(bool, { omitEmptyWire: true, json: null }),
  ...stamped,
  ...idempotent,
} as const;

/**
 * Argument of KVS.Apply and body of log command 2. `TTL` (nanoseconds) is a Proconsul extension. The leader converts it
 * to `ExpiresAt`, so it never reaches the log.
 */
export const KVSRequest = struct("KVSRequest", {
  ...requestFields,
  /** With `cas`: the entry keeps the expiry that it has when the command is applied. Requires `features.keptTtls`. */
  KeepsTtl: rare(bool),
}) as StructCodec<StructValue<typeof requestFields> & { readonly KeepsTtl?: boolean | undefined }>;
export type KVSRequest = Infer<typeof KVSRequest>;

/** Reply of KVS.Apply; see `ReturnsIndex`. */
export const KVSReply: Codec<boolean | number> = {
  ...bool,
  isEmpty: (value) => value === false,
  encode: (writer, value) => (typeof value === "number" ? uint.encode(writer, value) : writer.bool(value)),
  decode: (reader) => (reader.peek() === "int" ? reader.uint() : reader.bool()),
  json: String,
};

/** Argument of KVS.Get and KVS.List. */
export const KeyRequest = struct("KeyRequest", { Datacenter: str, Key: byteStr, ...queryOptions });
export type KeyRequest = Infer<typeof KeyRequest>;

/** Key metadata without the value; a Proconsul extension. With `IsFolder`, it represents all keys with this prefix. */
export const KeyState = struct("KeyState", {
  Key: byteStr,
  IsFolder: field(bool, { omitEmptyJson: true }),
  /** Value size in bytes. */
  Size: uint,
  Flags: u64,
  LockIndex: uint,
  Session: field(str, { omitEmptyJson: true }),
  ...raftIndex,
  ExpiresAt: field(instantMs, { omitEmptyJson: true }),
});
export type KeyState = Infer<typeof KeyState>;

/** Argument of KVS.Find, a Proconsul extension. Selects the keys under a prefix that meet all conditions. */
export const KeyFindRequest = struct("KeyFindRequest", {
  Datacenter: str,
  Prefix: byteStr,
  /** All must occur after the prefix, case-insensitively. */
  Words: list(str),
  /** Words may occur in the value instead. */
  InValues: bool,
  /** Only keys that a session holds. */
  Locked: bool,
  /** Truncates keys after the first separator past the prefix, and deduplicates them. */
  Separator: byteStr,
  /** Pagination cursor: only keys after this one. */
  After: byteStr,
  Limit: uint,
  /** Returns full entries. */
  WithValues: bool,
  ...queryOptions,
});
export type KeyFindRequest = Infer<typeof KeyFindRequest>;

/** Either keys or entries. */
export const FoundKeys = struct("FoundKeys", {
  Keys: list(KeyState),
  Entries: list(DirEntry),
  /** Total matches regardless of the limit; 0 if not counted. */
  Total: uint,
  /** Cursor for the next page; "" at the end. */
  Next: byteStr,
  /** The search hit its scan limit and may be incomplete. */
  IsCutOff: bool,
  ...queryMeta,
});
export type FoundKeys = Infer<typeof FoundKeys>;

/** Argument of KVS.ListKeys; the spelling is the protocol's. */
export const KeyListRequest = struct("KeyListRequest", {
  Datacenter: str,
  Prefix: byteStr,
  Seperator: byteStr,
  ...queryOptions,
});
export type KeyListRequest = Infer<typeof KeyListRequest>;

export const IndexedDirEntries = struct("IndexedDirEntries", { Entries: list(DirEntry), ...queryMeta });
export type IndexedDirEntries = Infer<typeof IndexedDirEntries>;

export const IndexedKeyList = struct("IndexedKeyList", { Keys: list(byteStr), ...queryMeta });
export type IndexedKeyList = Infer<typeof IndexedKeyList>;

/** Body of log command 5. */
export const TombstoneRequest = struct("TombstoneRequest", {
  Datacenter: str,
  Op: str,
  ReapIndex: uint,
  Token: str,
});
export type TombstoneRequest = Infer<typeof TombstoneRequest>;

/** Argument of KVS.Range, a Proconsul extension. An empty bound or cursor does not apply. */
export const KeyRangeRequest = struct("KeyRangeRequest", {
  Datacenter: str,
  /** A prefix, unless `Rows` is `key`. */
  Key: byteStr,
  /** `entries` or `names` under the prefix, or the entry of one `key`. */
  Rows: str,
  /** Inclusive. */
  Start: byteStr,
  /** Exclusive. */
  End: byteStr,
  Reverse: bool,
  /** Truncates names after the first separator past the prefix, and deduplicates them. */
  Separator: byteStr,
  /** Pagination cursor: the last row of the previous page. */
  After: byteStr,
  Limit: uint,
  /** Index to read at; 0 for the latest. */
  At: uint,
  ...queryOptions,
});
export type KeyRangeRequest = Infer<typeof KeyRangeRequest>;

/** Either names or entries, as they were at `Index`. */
export const KeyRangePage = struct("KeyRangePage", {
  Keys: list(byteStr),
  Entries: list(DirEntry),
  /** Cursor for the next page; "" at the end. */
  Next: byteStr,
  ...queryMeta,
});
export type KeyRangePage = Infer<typeof KeyRangePage>;
