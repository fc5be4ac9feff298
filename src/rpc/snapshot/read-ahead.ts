/** Buffers the start of a forwarded archive, so that a failed attempt can be repeated. */
import type { ByteSource } from "../../lib/bytes/byte-stream.ts";
import { abortedError } from "../../lib/async/or-aborted.ts";
import type { Clock } from "../../lib/clock.ts";

const aheadBytesMax = 4 * 1024 * 1024;
/** Once all transfers together hold this much, each further one reads only `aheadBytesMin`. */
const totalBytesMax = 16 * 1024 * 1024;
const aheadBytesMin = 64 * 1024;

/** Disposing frees the buffer, and closes the source. */
export interface BufferedSource extends AsyncIterable<Uint8Array>, Disposable {
  /** Known if the buffer holds the whole source. */
  readonly sizeBytes: number | undefined;
  /** Aborts when an iteration goes past the buffer. Until then, a new iteration starts over. */
  readonly consumed: AbortSignal;
}

export class ReadAhead {
  readonly #clock: Clock;
  #totalBytes = 0;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Rejects as the source does. */
  async read(source: ByteSource): Promise<BufferedSource> {
    const rest = this.#iterate(source);
    const consumed = new AbortController();
    const buffer: Uint8Array[] = [];
    const free = (): void => {
      for (const { length } of buffer.splice(0)) this.#totalBytes -= length;
      consumed.abort();
    };

    const sizeBytes = await this.#fill(buffer, rest).catch((error: unknown) => {
      free();
      throw error;
    });

    return {
      sizeBytes,
      consumed: consumed.signal,
      async *[Symbol.asyncIterator]() {
        yield* buffer;
        if (consumed.signal.aborted) throw abortedError();
        if (sizeBytes !== undefined) return;

        free();
        yield* rest;
      },
      [Symbol.dispose]: () => {
        // An iteration that has reached the source closes it. The transfer is over, so a failure has no recipient.
        if (!consumed.signal.aborted) rest.return().catch(() => undefined);
        free();
      },
    };
  }

  /** Returns the source's size if it has ended. */
  async #fill(buffer: Uint8Array[], chunks: AsyncIterator<Uint8Array>): Promise<number | undefined> {
    let sizeBytes = 0;
    while (sizeBytes <= (this.#totalBytes < totalBytesMax ? aheadBytesMax : aheadBytesMin)) {
      const next = await chunks.next();
      if (next.done === true) return sizeBytes;

      buffer.push(next.value);
      sizeBytes += next.value.length;
      this.#totalBytes += next.value.length;
    }
    return undefined;
  }

  async *#iterate(source: ByteSource): AsyncGenerator<Uint8Array, void> {
    for await (const chunk of source) {
      this.#clock.heap?.recordForwarded(chunk.length);
      yield chunk;
    }
  }
}
