/** Tracks when numbered changes take effect, to find the end of their last interruption. Pure. */

/** A change that takes longer has met an interruption. */
const promptMs = 1_000;

export class Progress {
  /** Send times by version. */
  readonly #sentMs: number[] = [];
  #arrivedCount = 0;
  #resumedMs = 0;

  /** Returns the new change's version. */
  send(nowMs: number): number {
    return this.#sentMs.push(nowMs);
  }

  /** A version supersedes the earlier ones, which may have failed. */
  arrive(version: number, nowMs: number): void {
    if (version <= this.#arrivedCount) return;
    if (this.#isOverdue(nowMs)) this.#resumedMs = nowMs;
    this.#arrivedCount = version;
  }

  /** Returns the end of the last interruption: 0 without one, and `Infinity` during one. */
  resumedMs(nowMs: number): number {
    return this.#isOverdue(nowMs) ? Infinity : this.#resumedMs;
  }

  #isOverdue(nowMs: number): boolean {
    return nowMs - (this.#sentMs[this.#arrivedCount] ?? nowMs) >= promptMs;
  }
}
