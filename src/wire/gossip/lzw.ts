/**
 * LZW as used by memberlist: LSB-first packing, 8-bit literals, code widths of 9 to 12 bits (the GIF variant, not
 * TIFF).
 *
 * Codes 0…255 are literals, 256 clears the table, 257 ends the data, and entries start at 258. The encoder's output is
 * identical to Go's. The decoder accepts the same input as Go's, up to an output limit. Source: protocol reference,
 * gossip-memberlist section 2 (compress).
 */
import { DecodeError } from "../../lib/errors.ts";

const clearCode = 256;
const endCode = 257;
const widthMin = 9;
const widthMax = 12;
const codeLimit = 1 << widthMax;
/** Slots of the encoder's hash table: four per code, so that probes stay short. */
const slotCount = codeLimit * 4;

/** Slots carry a generation number, so the table can be cleared without touching them. */
const generationMax = 2047;
const generationShift = 20;

/** LZW compressor. Reuse an instance: its table is larger than most packets. Calls are independent. */
export class LzwEncoder {
  /** Per slot: the generation and the 20-bit pair (prefix code, byte). */
  readonly #keys = new Int32Array(slotCount);
  readonly #codes = new Uint16Array(slotCount);
  #generation = 0;
  #out = new Uint8Array(16);
  #length = 0;
  #bits = 0;
  #bitCount = 0;
  #width = widthMin;
  #highest = endCode;

  /** Returns the compressed bytes in a new buffer. */
  encode(input: Uint8Array): Uint8Array {
    // Worst case: one 12-bit code per byte, plus clear and end codes.
    this.#out = new Uint8Array(16 + Math.ceil(input.length * 1.51));
    this.#length = 0;
    this.#bits = 0;
    this.#bitCount = 0;
    this.#clear();
    this.#write(clearCode);
    if (input.length > 0) this.#compress(input);
    this.#write(endCode);
    if (this.#bitCount > 0) this.#out[this.#length++] = this.#bits;
    return this.#out.subarray(0, this.#length);
  }

  #compress(input: Uint8Array): void {
    const keys = this.#keys;
    const codes = this.#codes;
    let generationTag = this.#generation << generationShift;
    let saved = input[0] as number;

    for (let at = 1; at < input.length; at += 1) {
      const byte = input[at] as number;
      const key = generationTag | (saved << 8) | byte;
      let slot = (Math.imul(key, 0x9e37_79b1) >>> 18) & (slotCount - 1);
      // Terminates: the table is at most a quarter full.
      while (keys[slot] !== key && (keys[slot] as number) >>> generationShift === this.#generation) {
        slot = (slot + 1) & (slotCount - 1);
      }
      if (keys[slot] === key) {
        saved = codes[slot] as number;
        continue;
      }

      this.#write(saved);
      if (this.#advance()) {
        keys[slot] = key;
        codes[slot] = this.#highest;
      } else generationTag = this.#generation << generationShift;
      saved = byte;
    }

    this.#write(saved);
    this.#advance();
  }

  /** Allocates the next code. Returns `false` if the table was full and has been cleared. */
  #advance(): boolean {
    this.#highest += 1;
    if (this.#highest === 1 << this.#width) this.#width += 1;
    if (this.#highest < codeLimit - 1) return true;
    this.#write(clearCode);
    this.#clear();
    return false;
  }

  #clear(): void {
    this.#width = widthMin;
    this.#highest = endCode;
    this.#generation += 1;
    if (this.#generation <= generationMax) return;
    this.#keys.fill(0);
    this.#generation = 1;
  }

  /** Appends a code, LSB first. */
  #write(code: number): void {
    this.#bits |= code << this.#bitCount;
    this.#bitCount += this.#width;
    while (this.#bitCount >= 8) {
      this.#out[this.#length++] = this.#bits;
      this.#bits >>>= 8;
      this.#bitCount -= 8;
    }
  }
}

/** Reads codes, LSB first. */
class BitReader {
  readonly #bytes: Uint8Array;
  #at = 0;
  #bits = 0;
  #bitCount = 0;

  constructor(bytes: Uint8Array) {
    this.#bytes = bytes;
  }

  read(width: number): number {
    while (this.#bitCount < width) {
      const byte = this.#bytes[this.#at++];
      if (byte === undefined) throw new DecodeError("lzw: the input ends before its end code");
      this.#bits |= byte << this.#bitCount;
      this.#bitCount += 8;
    }
    const code = this.#bits & ((1 << width) - 1);
    this.#bits >>>= width;
    this.#bitCount -= width;
    return code;
  }
}

/** Growable output buffer with a size limit. */
class BoundedOutput {
  readonly #bytesMax: number;
  #bytes: Uint8Array;
  #length = 0;

  constructor(expected: number, bytesMax: number) {
    this.#bytesMax = bytesMax;
    this.#bytes = new Uint8Array(Math.max(1, Math.min(expected, bytesMax)));
  }

  /** Reserves `count` bytes and returns their offset. */
  room(count: number): number {
    const start = this.#length;
    const end = start + count;
    if (end > this.#bytesMax) throw new DecodeError(`lzw: more than ${this.#bytesMax} bytes of output`);
    if (end > this.#bytes.length) {
      const grown = new Uint8Array(Math.min(this.#bytesMax, Math.max(end, this.#bytes.length * 2)));
      grown.set(this.#bytes);
      this.#bytes = grown;
    }
    this.#length = end;
    return start;
  }

  set(at: number, byte: number): void {
    this.#bytes[at] = byte;
  }

  get(at: number): number {
    return this.#bytes[at] ?? 0;
  }

  take(): Uint8Array {
    return this.#bytes.subarray(0, this.#length);
  }
}

/**
 * Decompresses to at most `bytesMax` bytes. Ignores data after the end code, as Go does.
 *
 * Each table entry repeats a range of the earlier output, so it is stored as (start, length). Throws `DecodeError`.
 */
export function lzwDecode(input: Uint8Array, bytesMax: number): Uint8Array {
  const reader = new BitReader(input);
  const output = new BoundedOutput(input.length * 3, bytesMax);
  // A code takes more than a byte, and adds at most one entry.
  const starts = new Uint32Array(Math.min(codeLimit, endCode + input.length));
  const lengths = new Uint32Array(starts.length);
  let width = widthMin;
  let highest = endCode;
  /** Length of the previous code's output; 0 if there is no previous code. */
  let lastLength = 0;

  for (;;) {
    const code = reader.read(width);
    if (code === endCode) return output.take();
    if (code === clearCode) {
      width = widthMin;
      highest = endCode;
      lastLength = 0;
      continue;
    }
    if (code > highest) throw new DecodeError(`lzw: code ${code} where the table ends at ${highest}`);

    // This code completes an entry: the previous output plus the first byte of this one.
    const isOwn = code === highest && lastLength > 0;
    const length = code < clearCode ? 1 : isOwn ? lastLength + 1 : (lengths[code] ?? 0);
    const start = output.room(length);
    if (code < clearCode) output.set(start, code);
    else {
      const from = isOwn ? start - lastLength : (starts[code] ?? 0);
      for (let i = 0; i < length; i += 1) output.set(start + i, output.get(from + i));
    }

    if (lastLength > 0) {
      starts[highest] = start - lastLength;
      lengths[highest] = lastLength + 1;
    }
    lastLength = length;

    highest += 1;
    if (highest < 1 << width) continue;
    if (width < widthMax) width += 1;
    else {
      // The table is full: nothing is added until a clear code comes.
      highest -= 1;
      lastLength = 0;
    }
  }
}
