/**
 * Sums the time for which the oldest unapplied entry of a leader's log has waited, by cause.
 *
 * Entries are applied in order, so every write in flight waits for the same cause. Two readings divide its time.
 */
import type { TimeSource } from "./time-source.ts";

export type LogWait = "disk" | "quorum" | "applying";
export type LogWaitTotals = Readonly<Record<LogWait, number>>;

export class LogWaits {
  readonly #clock: TimeSource;
  #totals: LogWaitTotals = { disk: 0, quorum: 0, applying: 0 };
  #cause: LogWait | undefined;
  #sinceMs = 0;

  constructor(clock: TimeSource) {
    this.#clock = clock;
  }

  /** `undefined` means that all entries are applied. */
  enter(cause: LogWait | undefined): void {
    if (cause === this.#cause) return;
    const nowMs = this.#clock.monotonicMs();
    this.#totals = this.read(nowMs);
    this.#cause = cause;
    this.#sinceMs = nowMs;
  }

  read(nowMs: number): LogWaitTotals {
    const cause = this.#cause;
    if (cause === undefined) return this.#totals;
    const { disk, quorum, applying } = this.#totals;
    const openMs = nowMs - this.#sinceMs;
    return {
      disk: cause === "disk" ? disk + openMs : disk,
      quorum: cause === "quorum" ? quorum + openMs : quorum,
      applying: cause === "applying" ? applying + openMs : applying,
    };
  }
}
