import type { Change } from "../../client/watch/follow.ts";
import type { BaseClock, MonotonicMs } from "../../lib/clock.ts";
import type { TabPort } from "./messages.ts";

/** Changes per second above which delivery is throttled. */
const busyCount = 20;
const busyMs = 250;
const windowMs = 1_000;

/** Delivers changes to a tab, keeping only the latest change per row. Throttles to four batches a second under load. */
export class ChangeBatcher {
  readonly #clock: BaseClock;
  readonly #tab: TabPort;
  readonly #waiting = new Map<string, Change>();
  #timer: Disposable | undefined;
  #windowAt: MonotonicMs;
  #count = 0;
  #countBefore = 0;

  constructor(clock: BaseClock, tab: TabPort) {
    this.#clock = clock;
    this.#tab = tab;
    this.#windowAt = clock.monotonicMs();
  }

  take(change: Change): void {
    const { topic, kind, node, key } = change;
    const row = JSON.stringify([topic, kind, node, key]);
    // Re-inserts the row so that the batch is ordered by latest change.
    this.#waiting.delete(row);
    this.#waiting.set(row, change);
    const delayMs = this.#isBusy() ? busyMs : 0;
    this.#timer ??= this.#clock.after(delayMs, () => this.#flush());
  }

  end(): void {
    this.#timer?.[Symbol.dispose]();
  }

  #isBusy(): boolean {
    const nowMs = this.#clock.monotonicMs();
    if (nowMs - this.#windowAt >= windowMs) {
      this.#countBefore = nowMs - this.#windowAt < 2 * windowMs ? this.#count : 0;
      this.#count = 0;
      this.#windowAt = nowMs;
    }
    this.#count += 1;
    return Math.max(this.#count, this.#countBefore) > busyCount;
  }

  #flush(): void {
    this.#timer = undefined;
    const changes = [...this.#waiting.values()];
    this.#waiting.clear();
    this.#tab.send({ kind: "changes", changes });
  }
}
