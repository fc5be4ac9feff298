/** Cuts short strings and bytes out of a message. A view of the message would cost more than they do. */
import type { ByteString } from "../../lib/bytes/byte-string.ts";

export const shortBytesMax = 32;

/**
 * Recent strings by hash; a collision replaces the older one. Verbs, statuses and names recur in every message, so most
 * are not built again, and the rows that hold them share one copy.
 */
const recent = Array<string>(1024).fill("");
/** Argument lists for `fromCharCode`, by length. */
const units: number[][] = [];

/** Returns `undefined` unless the bytes are ASCII, which is the same as text and as a byte string. */
export function shortAscii(bytes: Uint8Array, start: number, length: number): ByteString | undefined {
  if (length === 0) return "" as ByteString;

  let hash = length;
  let all = 0;
  for (let i = 0; i < length; i += 1) {
    const byte = bytes[start + i] as number;
    hash = (Math.imul(hash, 31) + byte) | 0;
    all |= byte;
  }
  if (all > 0x7f) return undefined;

  const slot = hash & (recent.length - 1);
  const known = recent[slot] as string;
  let same = 0;
  if (known.length === length) {
    while (same < length && known.charCodeAt(same) === bytes[start + same]) same += 1;
  }
  if (same === length) return known as ByteString;

  const codes = (units[length] ??= Array.from({ length }, () => 0));
  for (let i = 0; i < length; i += 1) codes[i] = bytes[start + i] as number;
  return (recent[slot] = Reflect.apply(String.fromCharCode, undefined, codes)) as ByteString;
}

export function shortCopy(bytes: Uint8Array, start: number, length: number): Uint8Array {
  const copy = new Uint8Array(length);
  for (let i = 0; i < length; i += 1) copy[i] = bytes[start + i] as number;
  return copy;
}
