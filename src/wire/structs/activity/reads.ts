/** Requests and replies of the activity timeline, a Proconsul extension. */
import type { Infer } from "../../schema/codec.ts";
import { list } from "../../schema/collections.ts";
import { bareName, bool, str, uint } from "../../schema/scalars.ts";
import { sparse, struct } from "../../schema/struct.ts";
import { instantMs } from "../../schema/time.ts";
import { queryMeta, queryOptions } from "../common.ts";
import { AclGrant } from "./records.ts";

export const ActivityEvent = struct("ActivityEvent", {
  Index: uint,
  Kind: str,
  Operation: str,
  Name: str,
  ...sparse({
    Time: instantMs,
    Node: str,
    ServiceName: bareName,
    ServiceID: str,
    CheckID: str,
    ConfigKind: str,
    From: str,
    Cause: str,
    Output: str,
    Fields: list(str),
    ACLKind: str,
    ID: str,
    Before: list(AclGrant),
    After: list(AclGrant),
    IsCut: bool,
    AccessorID: str,
    Author: str,
  }),
});
export type ActivityEvent = Infer<typeof ActivityEvent>;

/** Argument of Activity.List and Activity.Counts. Empty selectors match all. */
export const ActivityRequest = struct("ActivityRequest", {
  Datacenter: str,
  Kinds: list(str),
  Search: str,
  Since: instantMs,
  /** Exclusive. */
  Until: instantMs,
  After: str,
  Limit: uint,
  /** Length of a counted interval in nanoseconds. */
  Step: uint,
  /** Leaves out the sequence keys that no word of `Search` occurs in. An older server ignores it. */
  ...sparse({ HidesSequenceKeys: bool }),
  /** Leaves out logins, unless `Search` has a word that selects. An older server ignores it. */
  ...sparse({ HidesLogins: bool }),
  ...queryOptions,
});
export type ActivityRequest = Infer<typeof ActivityRequest>;

export const ActivityPage = struct("ActivityPage", {
  /** Newest first. */
  Events: list(ActivityEvent),
  /** Count regardless of cursor and limit. */
  Total: uint,
  /** Cursor for the next page; "" at the end. */
  Next: str,
  /** False while an older server may leave changes unrecorded. */
  IsComplete: bool,
  /** Matches that `HidesSequenceKeys` and `HidesLogins` left out. */
  ...sparse({ Hidden: uint, HiddenLogins: uint }),
  ...queryMeta,
});
export type ActivityPage = Infer<typeof ActivityPage>;

/** The events of one kind and operation in the interval that starts at `Time`. */
export const ActivityCount = struct("ActivityCount", {
  Time: instantMs,
  Kind: str,
  Operation: str,
  Count: uint,
});
export type ActivityCount = Infer<typeof ActivityCount>;

export const ActivityCounts = struct("ActivityCounts", { Counts: list(ActivityCount), ...queryMeta });
export type ActivityCounts = Infer<typeof ActivityCounts>;
