/** Keeps the last bytes of a stream and counts all of them. */
import { assert } from "../assert.ts";

/** The last bytes of an output. */
export interface CapturedOutput {
  readonly tail: Uint8Array;
  /** Total bytes written. */
  readonly bytesTotal: number;
}

export class TailBuffer {
  readonly #bytesMax: number;
  #retained: Uint8Array[] = [];
  #retainedBytes = 0;
  #bytesTotal = 0;

  constructor(bytesMax: number) {
    assert(bytesMax > 0, "a tail has room for at least one byte");
    this.#bytesMax = bytesMax;
  }

  write(bytes: Uint8Array): void {
    this.#bytesTotal += bytes.length;
    // A copy, since callers reuse their buffers. `slice` of a Buffer would be a view.
    this.#retained.push(new Uint8Array(bytes.subarray(Math.max(0, bytes.length - this.#bytesMax))));
    this.#retainedBytes += Math.min(bytes.length, this.#bytesMax);
    if (this.#retainedBytes > 2 * this.#bytesMax) this.#compact();
  }

  captured(): CapturedOutput {
    return { tail: this.#compact(), bytesTotal: this.#bytesTotal };
  }

  #compact(): Uint8Array {
    const joined = new Uint8Array(this.#retainedBytes);
    let at = 0;
    for (const part of this.#retained) {
      joined.set(part, at);
      at += part.length;
    }
    const tail = joined.subarray(Math.max(0, joined.length - this.#bytesMax));
    this.#retained = [tail];
    this.#retainedBytes = tail.length;
    return tail;
  }
}
