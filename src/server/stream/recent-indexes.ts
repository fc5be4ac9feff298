/** The indexes that were the latest a moment ago. A subscriber that is further behind counts as disconnected. */

/** Covers a subscriber's pause between two requests, in which it writes to its own client. */
const recentMs = 10_000;
const sampleMs = 1_000;

export class RecentIndexes {
  /** Oldest first, at most one for each `sampleMs`. */
  #samples: { readonly index: number; readonly atMs: number }[] = [];

  /** Records the latest index. Call it for each reply, since the next request resumes from there. */
  record(index: number, nowMs: number): void {
    if (nowMs - (this.#samples.at(-1)?.atMs ?? -Infinity) < sampleMs) return;
    this.#samples = [...this.#samples.filter(({ atMs }) => nowMs - atMs <= recentMs), { index, atMs: nowMs }];
  }

  /** Tests if all commits after `index` are known to be recent. */
  covers(index: number, nowMs: number): boolean {
    return this.#samples.some((sample) => sample.index <= index && nowMs - sample.atMs <= recentMs);
  }
}
