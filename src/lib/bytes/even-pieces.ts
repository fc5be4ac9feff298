/** Regroups a stream of chunks, so that its pieces depend only on its bytes. */
export class EvenPieces {
  readonly #buffer: Uint8Array;
  #filled = 0;

  constructor(pieceBytes: number) {
    this.#buffer = new Uint8Array(pieceBytes);
  }

  /** Yields the pieces that `chunk` completes, each valid until the next is requested. Retains no view of `chunk`. */
  *push(chunk: Uint8Array): Generator<Uint8Array> {
    const buffer = this.#buffer;
    for (let at = 0; at < chunk.length;) {
      const part = chunk.subarray(at, at + buffer.length - this.#filled);
      at += part.length;
      if (part.length === buffer.length) {
        yield part;
        continue;
      }

      buffer.set(part, this.#filled);
      this.#filled = (this.#filled + part.length) % buffer.length;
      if (this.#filled === 0) yield buffer;
    }
  }

  /** Returns the last, shorter piece, if there is one. */
  end(): readonly Uint8Array[] {
    return this.#filled === 0 ? [] : [this.#buffer.subarray(0, this.#filled)];
  }
}
