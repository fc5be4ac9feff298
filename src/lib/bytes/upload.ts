/** Limits on bytes that a peer sends at its own pace. */
import type { Clock } from "../clock.ts";
import { BodyTooLargeError, DecodeError } from "../errors.ts";

export interface StallLimit {
  /** Without it, nothing times out. */
  readonly clock: Clock | undefined;
  readonly stallMs: number;
}

export interface UploadLimits extends StallLimit {
  readonly bytesMax: number;
}

/** Throws `stalled()` if one read takes `stallMs`. The consumer's time does not count. Never closes the source. */
export async function* receiveChunks(
  source: AsyncIterable<Uint8Array>,
  { clock, stallMs }: StallLimit,
  stalled: () => Error,
): AsyncGenerator<Uint8Array> {
  const chunks = source[Symbol.asyncIterator]();
  for (;;) {
    const { promise, resolve, reject } = Promise.withResolvers<IteratorResult<Uint8Array>>();
    const timer = clock?.after(stallMs, () => reject(stalled()));
    chunks.next().then(resolve, reject);
    const next = await promise.finally(() => timer?.[Symbol.dispose]());
    if (next.done === true) return;

    clock?.heap?.recordGarbage(next.value.length);
    yield next.value;
  }
}

/** Throws `BodyTooLargeError` above the limit, and `DecodeError` on a stall. Stays open if its consumer stops. */
export class Upload implements AsyncIterable<Uint8Array> {
  isStarted = false;
  /** The error of the sender or of a limit, which a consumer may have reworded. */
  failure: unknown;
  readonly #chunks: AsyncIterator<Uint8Array>;

  constructor(source: AsyncIterable<Uint8Array>, limits: UploadLimits) {
    this.#chunks = this.#read(source, limits);
  }

  [Symbol.asyncIterator](): AsyncIterator<Uint8Array> {
    return { next: () => this.#chunks.next() };
  }

  /** Discards the rest, since many clients read a refusal only after sending. Returns false if the upload fails. */
  async drain(): Promise<boolean> {
    try {
      let next = await this.#chunks.next();
      while (next.done !== true) next = await this.#chunks.next();
      return this.failure === undefined;
    } catch {
      return false;
    }
  }

  async *#read(source: AsyncIterable<Uint8Array>, limits: UploadLimits): AsyncGenerator<Uint8Array> {
    const stalled = (): Error => new DecodeError(`the upload has stalled for ${limits.stallMs / 1000}s`);
    let sizeBytes = 0;
    this.isStarted = true;

    try {
      for await (const chunk of receiveChunks(source, limits, stalled)) {
        sizeBytes += chunk.length;
        if (sizeBytes > limits.bytesMax) throw new BodyTooLargeError(limits.bytesMax);
        yield chunk;
      }
    } catch (error) {
      this.failure = error;
      throw error;
    }
  }
}
