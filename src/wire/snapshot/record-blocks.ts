/**
 * Regroups the chunks of a snapshot's state into blocks that end with a record.
 *
 *     state = header record*        header = a msgpack map (last index)
 *     record = type:1 value         value  = one msgpack value
 *
 * Decoded values may alias their block. A large record has a block of its own, so that it retains no other bytes.
 */
import { DecodeError } from "../../lib/errors.ts";
import { ValueScanner } from "../msgpack/value-scanner.ts";

/** Maximum record size, far above the 512 KiB limit of KV values. */
const recordBytesMax = 1024 * 1024 * 1024;
const largeRecordBytes = 16 * 1024;
/** A longer record is not copied again: a corrupt length must not take its memory twice. */
const copiedBytesMax = 4 * 1024 * 1024;

export class RecordBlocks {
  readonly #scanner = new ValueScanner();
  /** Begins with the incomplete record. */
  #buffer = new Uint8Array(0);
  #length = 0;
  #isCorrupt = false;

  constructor() {
    this.#scanner.start(0, 1);
  }

  /** Returns the blocks that `chunk` completes. The first begins with the header. Retains no view of `chunk`. */
  push(chunk: Uint8Array): readonly Uint8Array[] {
    if (this.#isCorrupt) return [];
    this.#append(chunk);

    const blocks: Uint8Array[] = [];
    let start = 0;
    for (const end of this.#findBlockEnds()) {
      if (end - start > copiedBytesMax) blocks.push(this.#buffer.subarray(start, end));
      else if (end > start) blocks.push(this.#buffer.slice(start, end));
      start = end;
    }

    if (start > copiedBytesMax) this.#buffer = this.#buffer.slice(start, this.#length);
    else if (start > 0) this.#buffer.copyWithin(0, start, this.#length);
    this.#length -= start;
    this.#scanner.shift(start);
    return blocks;
  }

  /** Returns the beginning of a truncated or corrupt record, which fails to decode. Empty after an intact state. */
  end(): Uint8Array {
    return this.#buffer.subarray(0, this.#length);
  }

  #append(chunk: Uint8Array): void {
    const needed = this.#length + chunk.length;
    if (needed > this.#buffer.length) {
      // Pages take no memory until they are written.
      const announced = needed > copiedBytesMax ? this.#scanner.position + copiedBytesMax : 0;
      const grown = new Uint8Array(Math.max(2 * needed, announced));
      grown.set(this.#buffer.subarray(0, this.#length));
      this.#buffer = grown;
    }

    this.#buffer.set(chunk, this.#length);
    this.#length = needed;
  }

  #findBlockEnds(): readonly number[] {
    const scanner = this.#scanner;
    const bytes = this.#buffer.subarray(0, this.#length);
    const ends: number[] = [];
    let start = 0;

    try {
      for (let end = scanner.scan(bytes); end !== undefined; end = scanner.scan(bytes)) {
        if (end - start >= largeRecordBytes) ends.push(start, end);
        start = end;
        scanner.start(start + 1, 1);
      }
      this.#isCorrupt = scanner.position - start > recordBytesMax;
    } catch (error) {
      if (!(error instanceof DecodeError)) throw error;
      this.#isCorrupt = true;
    }

    return [...ends, start];
  }
}
