/** Consecutive results required to change a check's status. */

export interface Thresholds {
  readonly successBeforePassing: number;
  readonly failuresBeforeWarning: number;
  readonly failuresBeforeCritical: number;
}

export class StatusCounter {
  readonly #thresholds: Thresholds;
  #successes: number;
  #failures: number;

  /**
   * `status` is the initial status. The first success always counts, since there is no earlier result to override. An
   * initially healthy check starts with no failures.
   */
  constructor(thresholds: Thresholds, status: string) {
    this.#thresholds = thresholds;
    this.#successes = thresholds.successBeforePassing;
    this.#failures = status === "critical" ? thresholds.failuresBeforeCritical : 0;
  }

  /** Copies the counts of the check's previous definition. A higher threshold does not end a critical status. */
  takeOver(before: StatusCounter): void {
    this.#successes = before.#successes;
    this.#failures = Math.max(this.#failures, before.#failures);
  }

  /** Makes the next failure critical, unless a success comes first. */
  assumeCritical(): void {
    this.#failures = this.#thresholds.failuresBeforeCritical;
  }

  /** Records a result. Returns the status to report, or `undefined` if no threshold is reached. */
  next(status: string): string | undefined {
    const { successBeforePassing, failuresBeforeWarning, failuresBeforeCritical } = this.#thresholds;
    if (status !== "critical") {
      this.#failures = 0;
      this.#successes += 1;
      return this.#successes >= successBeforePassing ? status : undefined;
    }
    this.#successes = 0;
    this.#failures += 1;
    if (this.#failures >= failuresBeforeCritical) return "critical";
    return this.#failures >= failuresBeforeWarning ? "warning" : undefined;
  }
}
