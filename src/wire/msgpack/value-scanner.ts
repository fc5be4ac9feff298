/**
 * Finds the end of MessagePack values in fragmented input, reading each structural byte once.
 *
 * It counts the outstanding values instead of recursing, so nesting cannot overflow the stack. A forged length only
 * makes it wait for more bytes, which the caller limits.
 */
import { DecodeError } from "../../lib/errors.ts";

export class ValueScanner {
  #at: number;
  #pending: number;

  /** Takes the arguments of a first `start`. */
  constructor(from = 0, values = 0) {
    this.#at = from;
    this.#pending = values;
  }

  /** Starts scanning for `values` values at offset `from`. */
  start(from: number, values: number): void {
    this.#at = from;
    this.#pending = values;
  }

  /** Offset that the values are known to reach. It may lie beyond the input so far. */
  get position(): number {
    return this.#at;
  }

  /** Continues in an input that has lost its first `count` bytes. */
  shift(count: number): void {
    this.#at -= count;
  }

  /** Returns the offset after the last value, or undefined if more bytes are needed. Throws `DecodeError`. */
  scan(bytes: Uint8Array): number | undefined {
    while (this.#pending > 0) {
      const tag = bytes[this.#at];
      if (tag === undefined) return undefined;
      const lengthBytes = lengthBytesOf(tag);
      if (this.#at + 1 + lengthBytes > bytes.length) return undefined;
      const length = bigEndian(bytes, this.#at + 1, lengthBytes);
      this.#at += 1 + lengthBytes + contentBytesOf(tag, length);
      this.#pending += membersOf(tag, length) - 1;
    }
    return this.#at <= bytes.length ? this.#at : undefined;
  }
}

/** Width of the length that follows the tag. */
function lengthBytesOf(tag: number): number {
  switch (tag) {
    case 0xc1:
      throw new DecodeError("msgpack: byte c1 starts no value");
    case 0xc4:
    case 0xc7:
    case 0xd9:
      return 1;
    case 0xc5:
    case 0xc8:
    case 0xda:
    case 0xdc:
    case 0xde:
      return 2;
    case 0xc6:
    case 0xc9:
    case 0xdb:
    case 0xdd:
    case 0xdf:
      return 4;
    default:
      return 0;
  }
}

/** Returns the size of the payload after the tag and length, excluding nested values. */
function contentBytesOf(tag: number, length: number): number {
  if (tag >= 0xa0 && tag <= 0xbf) return tag & 0x1f;
  if (tag < 0xc4 || tag >= 0xe0) return 0;
  if (tag <= 0xc6) return length;
  if (tag <= 0xc9) return length + 1;
  if (tag === 0xca) return 4;
  if (tag === 0xcb) return 8;
  if (tag <= 0xd3) return 1 << (tag & 3);
  if (tag <= 0xd8) return 1 + (1 << (tag - 0xd4));
  return tag <= 0xdb ? length : 0;
}

/** Values inside an array or map. */
function membersOf(tag: number, length: number): number {
  if (tag >= 0x80 && tag <= 0x8f) return (tag & 0x0f) * 2;
  if (tag >= 0x90 && tag <= 0x9f) return tag & 0x0f;
  if (tag === 0xdc || tag === 0xdd) return length;
  if (tag === 0xde || tag === 0xdf) return length * 2;
  return 0;
}

function bigEndian(bytes: Uint8Array, from: number, count: number): number {
  let value = 0;
  for (let at = from; at < from + count; at += 1) value = value * 256 + (bytes[at] ?? 0);
  return value;
}
