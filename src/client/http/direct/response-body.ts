interface Source {
  pause(): void;
  resume(): void;
  cancel(): void;
}

const bufferedBytesMax = 256 * 1024;

/** Buffers a body for one reader, with backpressure. Once ended, it leaves its source to the next response. */
export class ResponseBody implements AsyncIterableIterator<Uint8Array> {
  readonly #chunks: Uint8Array[] = [];
  #source: Source | undefined;
  #bufferedBytes = 0;
  #isPaused = false;
  #failure: Error | undefined;
  #wake: (() => void) | undefined;

  constructor(source: Source) {
    this.#source = source;
  }

  /** Copies the bytes, so that a reader gets neither a `Buffer` nor a view of other data. */
  push(bytes: Uint8Array): void {
    this.#chunks.push(new Uint8Array(bytes));
    this.#bufferedBytes += bytes.length;
    if (this.#bufferedBytes > bufferedBytesMax) this.#setPaused(true);
    this.#wake?.();
  }

  /** The reader gets the failure after the buffered chunks. */
  end(failure?: Error): void {
    if (failure === undefined) this.#setPaused(false);
    this.#source = undefined;
    this.#failure = failure;
    this.#wake?.();
  }

  /** True once the whole body has arrived and been read. */
  get isDone(): boolean {
    return this.#source === undefined && this.#failure === undefined && this.#chunks.length === 0;
  }

  discard(): void {
    this.#chunks.length = 0;
  }

  async next(): Promise<IteratorResult<Uint8Array, undefined>> {
    if (this.#chunks.length === 0 && this.#source !== undefined) {
      await new Promise<void>((resolve) => {
        this.#wake = resolve;
        this.#setPaused(false);
      });
    }
    const value = this.#chunks.shift();
    if (value === undefined && this.#failure !== undefined) throw this.#failure;
    this.#bufferedBytes -= value?.length ?? 0;
    return value === undefined ? { done: true, value } : { done: false, value };
  }

  /** Closes the connection if the body is incomplete. */
  async return(): Promise<IteratorResult<Uint8Array, undefined>> {
    this.#source?.cancel();
    return { done: true, value: undefined };
  }

  [Symbol.asyncIterator](): this {
    return this;
  }

  #setPaused(isPaused: boolean): void {
    if (isPaused === this.#isPaused) return;
    this.#isPaused = isPaused;
    if (isPaused) this.#source?.pause();
    else this.#source?.resume();
  }
}
