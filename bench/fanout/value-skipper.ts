/** Finds the end of MessagePack values in a stream, without buffering them. */

/** By tag from 0xc0: the bytes of a value's length, and its further bytes that the length does not count. */
const lengthBytes = [
  0, 0, 0, 0, 1, 2, 4, 1, 2, 4, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 1, 2, 4, 2, 4, 2, 4,
];
const fixedBytes = [0, 0, 0, 0, 0, 0, 0, 1, 1, 1, 4, 8, 1, 2, 4, 8, 1, 2, 4, 8, 2, 3, 5, 9, 17];
const firstTag = {
  fixmap: 0x80,
  fixarray: 0x90,
  fixstr: 0xa0,
  other: 0xc0,
  array: 0xdc,
  map: 0xde,
  negative: 0xe0,
};

export class ValueSkipper {
  #valuesLeft: number;
  #bytesLeft = 0;
  /** A tag whose length is incomplete. */
  #partial: Uint8Array | undefined;

  constructor(valueCount: number) {
    this.#valuesLeft = valueCount;
  }

  /** Returns true when the last value has ended. */
  feed(chunk: Uint8Array): boolean {
    const bytes = this.#partial === undefined ? chunk : Buffer.concat([this.#partial, chunk]);
    this.#partial = undefined;
    let at = this.#bytesLeft;
    for (; at < bytes.length; this.#valuesLeft -= 1) {
      const tag = bytes[at++] ?? 0;
      if (tag < firstTag.fixmap || tag >= firstTag.negative) continue;
      if (tag < firstTag.fixarray) this.#valuesLeft += 2 * (tag - firstTag.fixmap);
      else if (tag < firstTag.fixstr) this.#valuesLeft += tag - firstTag.fixarray;
      else if (tag < firstTag.other) at += tag - firstTag.fixstr;
      else at = this.#skipLong(tag, bytes, at);
    }
    this.#bytesLeft = at - bytes.length;
    return this.#valuesLeft === 0 && this.#bytesLeft === 0;
  }

  #skipLong(tag: number, bytes: Uint8Array, start: number): number {
    const end = start + (lengthBytes[tag - firstTag.other] ?? 0);
    if (end > bytes.length) {
      this.#partial = bytes.subarray(start - 1);
      this.#valuesLeft += 1;
      return bytes.length;
    }
    let length = 0;
    for (let at = start; at < end; at += 1) length = length * 256 + (bytes[at] ?? 0);
    if (tag < firstTag.array) return end + length + (fixedBytes[tag - firstTag.other] ?? 0);
    this.#valuesLeft += tag < firstTag.map ? length : 2 * length;
    return end;
  }
}
