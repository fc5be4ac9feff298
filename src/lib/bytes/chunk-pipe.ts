/**
 * Pipes bytes from a connection to a reader, with backpressure.
 *
 *     connection ── write ──▶ buffer, bounded by pausing ── chunks ──▶ reader
 */
import { assert } from "../assert.ts";

export interface PipeDeps {
  /** Called when the buffer exceeds the high watermark. */
  readonly pause: () => void;
  readonly resume: () => void;
}

export class ChunkPipe {
  readonly #deps: PipeDeps;
  readonly #heldBytesMax: number;
  readonly #pieces: Uint8Array[] = [];
  #held = 0;
  #missing: number;
  #isPaused = false;
  #isDropping = false;
  #error: Error | undefined;
  #wake: (() => void) | undefined;

  /** A size of `Infinity` lasts until `end`. The sender pauses above `heldBytesMax`, and resumes below a quarter. */
  constructor(sizeBytes: number, deps: PipeDeps, heldBytesMax = 1024 * 1024) {
    this.#heldBytesMax = heldBytesMax;
    this.#missing = sizeBytes;
    this.#deps = deps;
  }

  /** Bytes that have not arrived yet. */
  get missing(): number {
    return this.#missing;
  }
  get isPaused(): boolean {
    return this.#isPaused;
  }

  /** Single-use stream of the data. Ends after the last byte, and throws if the sender is lost. */
  readonly chunks: AsyncIterable<Uint8Array> = { [Symbol.asyncIterator]: () => this.#read() };

  /** Appends bytes, at most `missing`. */
  write(bytes: Uint8Array): void {
    assert(bytes.length <= this.#missing, "a stream must not exceed its announced size");
    this.#missing -= bytes.length;
    if (!this.#isDropping && bytes.length > 0) {
      this.#pieces.push(bytes);
      this.#held += bytes.length;
      if (this.#held > this.#heldBytesMax && !this.#isPaused && this.#missing > 0) {
        this.#isPaused = true;
        this.#deps.pause();
      }
    }
    this.#notify();
  }

  end(): void {
    this.#missing = 0;
    this.#notify();
  }

  /** Discards buffered and future bytes, because the reader has finished. */
  drop(): void {
    this.#isDropping = true;
    this.#pieces.length = 0;
    this.#held = 0;
    this.#resumeIfDrained();
    this.#notify();
  }

  /** Fails the stream once the buffered bytes are read. */
  fail(error: Error): void {
    this.#error ??= error;
    this.#notify();
  }

  async *#read(): AsyncGenerator<Uint8Array> {
    try {
      for (;;) {
        const piece = this.#pieces.shift();
        if (piece !== undefined) {
          this.#held -= piece.length;
          if (this.#held < this.#heldBytesMax / 4) this.#resumeIfDrained();
          yield piece;
        } else if (this.#error !== undefined) throw this.#error;
        else if (this.#missing === 0 || this.#isDropping) return;
        else {
          await new Promise<void>((resolve) => {
            this.#wake = resolve;
          });
        }
      }
    } finally {
      this.drop();
    }
  }

  #resumeIfDrained(): void {
    if (!this.#isPaused) return;
    this.#isPaused = false;
    this.#deps.resume();
  }

  #notify(): void {
    const wake = this.#wake;
    this.#wake = undefined;
    wake?.();
  }
}
