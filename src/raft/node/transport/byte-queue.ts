/** Receive buffer of a connection: takes chunks and exposes them as one contiguous array. */
import { assert } from "../../../lib/assert.ts";

const none = new Uint8Array(0);
const capacityMin = 16 * 1024;

export class ByteQueue {
  #buffer: Uint8Array = none;
  #start = 0;
  #end = 0;
  /** True if this queue allocated `#buffer` and may write past `#end`. */
  #isOwn = false;

  get length(): number {
    return this.#end - this.#start;
  }

  /** View of all buffered bytes. */
  get bytes(): Uint8Array {
    return this.#view(this.length);
  }

  /** Appends a chunk and takes ownership of it. Copies only if the queue is not empty. */
  push(piece: Uint8Array): void {
    if (this.length === 0) {
      this.#buffer = piece;
      this.#start = 0;
      this.#end = piece.length;
      this.#isOwn = false;
      return;
    }

    const needed = this.length + piece.length;
    if (!this.#isOwn || this.#end + piece.length > this.#buffer.length) {
      // Allocate instead of compacting in place, because views returned by `take` must stay valid.
      const grown = new Uint8Array(Math.max(capacityMin, needed * 2));
      grown.set(this.bytes);
      this.#end -= this.#start;
      this.#start = 0;
      this.#buffer = grown;
      this.#isOwn = true;
    }

    this.#buffer.set(piece, this.#end);
    this.#end += piece.length;
  }

  /** Removes and returns the first `count` bytes. They are never overwritten. */
  take(count: number): Uint8Array {
    assert(count <= this.length, "cannot take more bytes than are buffered");
    const taken = this.#view(count);
    this.#start += count;
    return taken;
  }

  /** A chunk usually holds exactly one message, which needs no new view. */
  #view(count: number): Uint8Array {
    return count === this.#buffer.length
      ? this.#buffer
      : this.#buffer.subarray(this.#start, this.#start + count);
  }
}
