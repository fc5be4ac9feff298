/** Interrupts a read that must be routed again. It never leaves `Server`. */
export class QueryMovedError extends Error {}

/** A `released` query returns its current result, and a `moved` one continues at another server. */
export type WaitEnd = "released" | "moved";

type Mode = "stale" | "leader";

/** The blocking queries that wait for a change, so that a server that stops or lags can end their wait. */
export class WaitingQueries {
  readonly #waiting = new Map<(cause: WaitEnd) => void, Mode>();

  /** Registers a query until disposed. */
  add({ AllowStale }: { readonly AllowStale: boolean }, end: (cause: WaitEnd) => void): Disposable {
    this.#waiting.set(end, AllowStale ? "stale" : "leader");
    return { [Symbol.dispose]: () => void this.#waiting.delete(end) };
  }

  /** Returns the number of released queries. Later ones wait as usual. */
  releaseAll(): number {
    const ends = [...this.#waiting.keys()];
    for (const end of ends) end("released");
    return ends.length;
  }

  /** Moves at most `room` queries of each consistency mode. */
  move(room: Readonly<Record<Mode, number>>): void {
    const left = { ...room };
    for (const [end, mode] of this.#waiting) {
      if (left[mode] <= 0) continue;
      left[mode] -= 1;
      end("moved");
    }
  }
}
