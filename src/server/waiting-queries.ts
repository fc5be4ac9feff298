/** The blocking queries that wait for a change, so that a stopping server can answer them early. */
export class WaitingQueries {
  readonly #releases = new Set<() => void>();

  /** Calls `release` if the server releases its waiting queries, until disposed. */
  onRelease(release: () => void): Disposable {
    this.#releases.add(release);
    return { [Symbol.dispose]: () => void this.#releases.delete(release) };
  }

  /** Returns the number of released queries. Later ones wait as usual. */
  releaseAll(): number {
    const releases = [...this.#releases];
    for (const release of releases) release();
    return releases.length;
  }
}
