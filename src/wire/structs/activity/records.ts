/** Stored forms of the activity timeline, a Proconsul extension. */
import type { Codec, Infer } from "../../schema/codec.ts";
import { list, ptr } from "../../schema/collections.ts";
import { bool, str, uint } from "../../schema/scalars.ts";
import { field, struct } from "../../schema/struct.ts";
import { ChangeStamp } from "../../kv/structs.ts";

const emptyWire = { omitEmptyWire: true } as const;

/** A change that neither the key history nor the health history holds. It has names, and never a value. */
export const ActivityEntry = struct("ActivityEntry", {
  Index: uint,
  Stamp: ChangeStamp,
  Kind: str,
  Operation: str,
  Name: str,
  Node: field(str, emptyWire),
  ServiceID: field(str, emptyWire),
  ConfigKind: field(str, emptyWire),
  Fields: field(list(str), emptyWire),
});
export type ActivityEntry = Infer<typeof ActivityEntry>;

/** A run of the activity log's entries in a snapshot. Each run repeats the compaction threshold. */
export const ActivityRecord = struct("ActivityRecord", {
  CompactAtBytes: uint,
  Entries: list(ActivityEntry),
});

export const AclGrant = struct("ACLGrant", {
  Kind: str,
  Value: str,
  ID: field(str, { ...emptyWire, omitEmptyJson: true }),
});

const grantChanges = {
  Added: field(list(AclGrant), emptyWire),
  Removed: field(list(AclGrant), emptyWire),
  Kept: field(list(AclGrant), emptyWire),
  /** Some grants are missing. */
  IsCut: field(bool, emptyWire),
} as const;

/** The changes of a policy's rules, which the leader renders. `ModifyIndex` is that of the replaced row, or 0. */
export const AclRuleChanges = struct("ACLRuleChanges", { ModifyIndex: uint, ...grantChanges });
export type AclRuleChanges = Infer<typeof AclRuleChanges>;

/** A change of an ACL object, or of a namespace's defaults. It has no secret, and no value of `Config`. */
export const AclChange = struct("ACLChange", {
  Index: uint,
  Stamp: ChangeStamp,
  Kind: str,
  Operation: str,
  ID: str,
  Name: field(str, emptyWire),
  /** `Name` is the description or identity of an unnamed token. */
  IsLabel: field(bool, emptyWire),
  /** Only for a token. */
  AuthMethod: field(str, emptyWire),
  /** The auth method of the author's token. */
  AuthorMethod: field(str, emptyWire),
  CreateIndex: uint,
  Fields: field(list(str), emptyWire),
  ...grantChanges,
});
export type AclChange = Infer<typeof AclChange>;

/** A run of one of the two logs of ACL changes in a snapshot. */
export const AclChangeRecord = struct("ACLChangeRecord", {
  IsOfTokens: bool,
  CompactAtBytes: uint,
  Entries: list(AclChange),
});

/** Body of log command 53. `Operation` is `elect` or `restore`. */
export const LeaderAnnouncement = struct("LeaderAnnouncement", {
  Operation: str,
  Node: str,
  Stamp: ChangeStamp,
});
export type LeaderAnnouncement = Infer<typeof LeaderAnnouncement>;

/** A command whose changes enter the activity log if it has a stamp. */
export type Stamped<Body> = Omit<Body, "Stamp"> & { readonly Stamp?: ChangeStamp | null | undefined };

const optionalStamp = {
  ...ptr(ChangeStamp),
  zero: undefined,
  isEmpty: (stamp) => !stamp,
} as Codec<ChangeStamp | null | undefined>;

/** The field of `Stamped`. Consul ignores it. */
export const stampMember = { Stamp: field(optionalStamp, { ...emptyWire, json: null }) } as const;
