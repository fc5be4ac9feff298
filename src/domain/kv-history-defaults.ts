/** Default limits of the key history. The FSM depends on them: changing one changes the data format. */
import type { ByteString } from "../lib/bytes/byte-string.ts";

/** Applies if no rule matches. `MaxAge` is in nanoseconds. */
export const defaultHistoryRule = {
  Prefix: "" as ByteString,
  MaxVersions: 10,
  MaxAge: 30 * 24 * 3600e9,
  MaxBytes: 0,
};
export const defaultHistoryTotalBytes = 16 * 1024 * 1024;
