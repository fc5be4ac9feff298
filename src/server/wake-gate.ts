/**
 * Releases simultaneously woken blocking queries in groups, with I/O in between.
 *
 * One change may wake twenty thousand queries. Running them together would block the event loop for seconds and cost
 * the server its leadership.
 */
import type { Clock } from "../lib/clock.ts";

/** A few milliseconds of work. */
const groupMax = 64;
/** Time window of one group. */
const groupMs = 5;

export class WakeGate {
  #groupEndMs = 0;
  #count = 0;
  #waiting: (() => void)[] = [];
  readonly #sleeping = new Set<() => void>();

  /** Returns `undefined` to proceed immediately, or a promise to wait for. */
  enter(clock: Clock): Promise<void> | undefined {
    const nowMs = clock.monotonicMs();
    if (this.#waiting.length === 0) {
      if (nowMs >= this.#groupEndMs) {
        this.#groupEndMs = nowMs + groupMs;
        this.#count = 0;
      }
      this.#count += 1;
      if (this.#count <= groupMax) return undefined;
      clock.after(1, () => this.#releaseGroup(clock));
    }
    return new Promise((resolve) => this.#waiting.push(resolve));
  }

  /** Calls `release` if the server releases its waiting queries, until disposed. */
  onRelease(release: () => void): Disposable {
    this.#sleeping.add(release);
    return { [Symbol.dispose]: () => void this.#sleeping.delete(release) };
  }

  /** Returns the number of released queries. Later ones wait as usual. */
  releaseAll(): number {
    const sleeping = [...this.#sleeping];
    for (const release of sleeping) release();
    return sleeping.length;
  }

  #releaseGroup(clock: Clock): void {
    const waiting = this.#waiting;
    this.#waiting = waiting.slice(groupMax);
    if (this.#waiting.length > 0) clock.after(1, () => this.#releaseGroup(clock));
    for (const goOn of waiting.slice(0, groupMax)) goOn();
  }
}
