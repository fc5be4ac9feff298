/** The positions that this server gave each subscriber a moment ago. One that is further behind is not connected. */

/** Covers a subscriber's pause between two requests, in which it writes to its own client. */
const recentMs = 60_000;
const sampleMs = 1_000;

interface Sample {
  readonly index: number;
  readonly atMs: number;
}

export class RecentIndexes {
  /** By subscriber, oldest first. The subscriber with the oldest last sample comes first. */
  readonly #samples = new Map<string, readonly Sample[]>();

  /** Records an index from which a subscriber may resume. */
  record(subscriber: string, index: number, nowMs: number): void {
    const samples = this.#samples.get(subscriber) ?? [];
    const isCovered = (sample: Sample): boolean => sample.index <= index && nowMs - sample.atMs < sampleMs;
    if (samples.findLast(isCovered) !== undefined) return;

    const isRecent = ({ atMs }: Sample): boolean => nowMs - atMs <= recentMs;
    this.#samples.delete(subscriber);
    this.#samples.set(subscriber, [...samples.filter(isRecent), { index, atMs: nowMs }]);
    for (const [other, own] of this.#samples) {
      if (own.some(isRecent)) break;
      this.#samples.delete(other);
    }
  }

  /** Tests if the subscriber has followed all commits after `index`. */
  covers(subscriber: string, index: number, nowMs: number): boolean {
    const samples = this.#samples.get(subscriber) ?? [];
    return samples.some((sample) => sample.index <= index && nowMs - sample.atMs <= recentMs);
  }
}
