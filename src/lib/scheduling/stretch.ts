/** Measures the other work between the slices of a task with a backlog, so that the task can keep its share. */
export class Stretch {
  #lastGapMs = 0;

  /** Returns the lesser of the last two gaps. One long gap is a pause, which a long slice would prolong. */
  after(gapMs: number): number {
    const steadyMs = Math.min(gapMs, this.#lastGapMs);
    this.#lastGapMs = gapMs;
    return steadyMs;
  }
}
