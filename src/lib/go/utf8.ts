/** Splits bytes into characters as Go does. Source: Go's unicode/utf8. */
import { byteString, bytesOf, utf8ByteString, type ByteString } from "../bytes/byte-string.ts";

/** One UTF-8 sequence of a byte string, or a byte that belongs to none. Skips printable ASCII. */
export const utf8Sequence =
  /[\u00c2-\u00df][\u0080-\u00bf]|\u00e0[\u00a0-\u00bf][\u0080-\u00bf]|[\u00e1-\u00ec\u00ee\u00ef][\u0080-\u00bf]{2}|\u00ed[\u0080-\u009f][\u0080-\u00bf]|\u00f0[\u0090-\u00bf][\u0080-\u00bf]{2}|[\u00f1-\u00f3][\u0080-\u00bf]{3}|\u00f4[\u0080-\u008f][\u0080-\u00bf]{2}|[^ -~]/gu;
const replacement = utf8ByteString("\ufffd");

/** Replaces each invalid byte with U+FFFD, as encoding/json does. `TextDecoder` may replace several with one. */
export function replaceInvalidUtf8(bytes: Uint8Array): Uint8Array {
  const valid = byteString(bytes).replace(utf8Sequence, (units) =>
    units.length === 1 && units >= "\u0080" ? replacement : units,
  );
  return bytesOf(valid as ByteString);
}
