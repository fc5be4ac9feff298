/** Default limits of the key history. The FSM depends on them: changing one changes the data format. */
import type { ByteString } from "../lib/bytes/byte-string.ts";

/** Defaults of a rule's fields. Applies to all keys until a rule for "" is stored. `MaxAge` is in nanoseconds. */
export const defaultHistoryRule = {
  Prefix: "" as ByteString,
  MaxVersions: 10,
  MaxAge: 30 * 24 * 3600e9,
  MaxBytes: 0,
  ListsChanges: false,
};
/** The leader stores this rule unless there is one for "". */
export const listingRule = { ...defaultHistoryRule, MaxVersions: 0, ListsChanges: true };
/** Earlier changes per key under a rule with `ListsChanges`. */
export const listedChangesMax = 10;
export const defaultHistoryTotalBytes = 16 * 1024 * 1024;
/** Memory of a change and its entry, without key and value. */
export const changeOverheadBytes = 320;
/** Budget of the changes of queue items and counters, as a share of that of the others. */
export const transientShare = 1 / 4;
