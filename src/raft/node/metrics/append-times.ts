const resolutionMs = 1_000;

/** Remembers to the second when this process stored its log entries, which carry no time themselves. */
export class AppendTimes {
  /** Ascending. Each dates the entries from its index up to the next one's. */
  readonly #times: { readonly index: number; readonly atMs: number }[] = [];

  /** Records an append that begins at `index`, and replaces any entries from there on. */
  add(index: number, atMs: number): void {
    while ((this.#times.at(-1)?.index ?? -1) >= index) this.#times.pop();
    if (atMs - (this.#times.at(-1)?.atMs ?? -Infinity) >= resolutionMs) this.#times.push({ index, atMs });
  }

  /** Forgets the entries before `firstIndex`, and returns its time; `undefined` if an earlier process stored it. */
  trimTo(firstIndex: number): number | undefined {
    let count = 0;
    while ((this.#times[count]?.index ?? Infinity) <= firstIndex) count += 1;
    if (count === 0) return undefined;
    this.#times.splice(0, count - 1);
    return this.#times[0]?.atMs;
  }
}
