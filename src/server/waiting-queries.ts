/** Interrupts a read that must be routed again. It never leaves `Server`. */
export class QueryMovedError extends Error {}

/** A `released` query returns its current result, and a `moved` one continues at another server. */
export type WaitEnd = "released" | "moved";

/** `follower` is a default query with a read index. */
type Mode = "stale" | "leader" | "follower";
type End = (cause: WaitEnd) => void;

/** The blocking queries that wait for a change, so that a server that stops or lags can end their wait. */
export class WaitingQueries {
  readonly #waiting: Readonly<Record<Mode, Set<End>>> = {
    stale: new Set(),
    leader: new Set(),
    follower: new Set(),
  };

  /** Registers a query until disposed. */
  add(
    { AllowStale, hasReadIndex }: { readonly AllowStale: boolean; readonly hasReadIndex?: true },
    end: End,
  ): Disposable {
    const role = hasReadIndex ? "follower" : "leader";
    const waiting = this.#waiting[AllowStale ? "stale" : role].add(end);
    return { [Symbol.dispose]: () => void waiting.delete(end) };
  }

  /** Returns the number of released queries. Later ones wait as usual. */
  releaseAll(): number {
    const ends = Object.values(this.#waiting).flatMap((waiting) => [...waiting]);
    for (const end of ends) end("released");
    return ends.length;
  }

  move(mode: Mode, countMax = Infinity): void {
    for (const end of [...this.#waiting[mode]].slice(0, countMax)) end("moved");
  }
}
