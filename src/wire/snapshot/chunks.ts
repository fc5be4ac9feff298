import { DecodeError } from "../../lib/errors.ts";
import type { ByteSource } from "../../lib/bytes/byte-stream.ts";

/** A cursor over a chunked byte stream. Holds only the current chunk. */
export class Chunks {
  readonly #source: AsyncIterator<Uint8Array> | Iterator<Uint8Array>;
  #rest: Uint8Array = new Uint8Array(0);

  constructor(source: ByteSource) {
    this.#source =
      Symbol.asyncIterator in source ? source[Symbol.asyncIterator]() : source[Symbol.iterator]();
  }

  /** The next 1 to `max` bytes, or `undefined` at the end. */
  async next(max: number = Number.POSITIVE_INFINITY): Promise<Uint8Array | undefined> {
    while (this.#rest.length === 0) {
      const step = await this.#source.next();
      if (step.done === true) return undefined;
      this.#rest = step.value;
    }
    const part = this.#rest.subarray(0, max);
    this.#rest = this.#rest.subarray(part.length);
    return part;
  }

  /** Reads exactly `count` bytes into a new buffer. Returns `undefined` if the source has already ended. */
  async exactly(count: number): Promise<Uint8Array | undefined> {
    const joined = new Uint8Array(count);
    let at = 0;
    while (at < count) {
      const part = await this.next(count - at);
      if (part === undefined) {
        if (at === 0) return undefined;
        throw new DecodeError("unexpected EOF");
      }
      joined.set(part, at);
      at += part.length;
    }
    return joined;
  }

  async *take(count: number): AsyncGenerator<Uint8Array> {
    let left = count;
    while (left > 0) {
      const part = await this.next(left);
      if (part === undefined) throw new DecodeError("unexpected EOF");
      left -= part.length;
      yield part;
    }
  }

  async skip(count: number): Promise<void> {
    for await (const part of this.take(count)) void part;
  }
}
