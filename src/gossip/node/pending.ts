/** In-flight requests, keyed by IDs that are never reused. */
export class Pending<T> {
  readonly #waiting = new Map<number, (result: T) => void>();
  #lastId = 0;
  #final: { readonly result: T } | undefined;

  /** Registers a request and passes its ID to `start`, which may settle it synchronously. Never rejects. */
  open(start: (id: number) => void): Promise<T> {
    if (this.#final !== undefined) return Promise.resolve(this.#final.result);
    this.#lastId += 1;
    const id = this.#lastId;
    return new Promise((resolve) => {
      this.#waiting.set(id, resolve);
      start(id);
    });
  }

  /** Resolves a request. Ignores unknown IDs. */
  settle(id: number, result: T): void {
    const resolve = this.#waiting.get(id);
    this.#waiting.delete(id);
    resolve?.(result);
  }

  /** Resolves all pending and future requests with `result`. */
  close(result: T): void {
    this.#final = { result };
    for (const id of this.#waiting.keys()) this.settle(id, result);
  }
}
