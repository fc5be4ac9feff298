/**
 * Escapes the separator of compound keys, which a KV key may contain: byte 0 becomes 1 1, and byte 1 becomes 1 2.
 *
 * Works on bytes, since `replaceAll` is ten times slower for a key that consists of them.
 */
import { byteString } from "../../lib/bytes/byte-string.ts";
import { keySeparator } from "./table.ts";

const escapeByte = 1;
const escapeText = "\u0001";

/** Preserves order and prefixes. Requires a byte string. */
export function escapeKey(key: string): string {
  if (!key.includes(keySeparator) && !key.includes(escapeText)) return key;
  const escaped = new Uint8Array(2 * key.length);
  let length = 0;
  for (let at = 0; at < key.length; at += 1) {
    const byte = key.charCodeAt(at);
    if (byte <= escapeByte) escaped[length++] = escapeByte;
    escaped[length++] = byte <= escapeByte ? byte + 1 : byte;
  }
  return byteString(escaped.subarray(0, length));
}

export function unescapeKey(escaped: string): string {
  if (!escaped.includes(escapeText)) return escaped;
  const key = new Uint8Array(escaped.length);
  let length = 0;
  for (let at = 0; at < escaped.length; at += 1) {
    const byte = escaped.charCodeAt(at);
    key[length++] = byte === escapeByte ? escaped.charCodeAt(++at) - 1 : byte;
  }
  return byteString(key.subarray(0, length));
}
