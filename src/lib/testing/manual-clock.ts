/** A fake clock for tests. */
import { monotonicMs, wallMs, type Clock, type MonotonicMs, type WallMs } from "../clock.ts";
import { Scheduler } from "../scheduling/scheduler.ts";

interface Timer {
  readonly atMs: number;
  readonly fn: () => void;
}

/** A manually advanced clock. Monotonic time starts at 1,000 ms, and wall time in November 2023 by default. */
export class ManualClock implements Clock {
  /** Only time ends a slice, so work that spends none never waits for a timer. */
  readonly slicer: Scheduler = new Scheduler(this, { stepsMax: Infinity });
  #wallStartMs: number;
  #nowMs = 1_000;
  #timers: readonly Timer[] = [];

  constructor(wallStartMs = 1_700_000_000_000) {
    this.#wallStartMs = wallStartMs;
  }

  monotonicMs(): MonotonicMs {
    return monotonicMs(this.#nowMs);
  }

  wallMs(): WallMs {
    return wallMs(this.#wallStartMs + this.#nowMs);
  }

  after(delayMs: number, fn: () => void): Disposable {
    const timer = { atMs: this.#nowMs + delayMs, fn };
    this.#timers = [...this.#timers, timer];
    return { [Symbol.dispose]: () => (this.#timers = this.#timers.filter((one) => one !== timer)) };
  }

  /** Sets the wall clock forward or back, without any time passing. */
  stepWall(byMs: number): void {
    this.#wallStartMs += byMs;
  }

  /** Timers that have not fired. */
  get timerCount(): number {
    return this.#timers.length;
  }

  /** When the next timer is due; `Infinity` without one. */
  get nextMs(): number {
    return Math.min(...this.#timers.map(({ atMs }) => atMs));
  }

  /** Advances time by `ms`, firing due timers in order, each at its own time. */
  advance(ms: number): void {
    const endMs = this.#nowMs + ms;
    while (this.#fireNext(endMs));
    this.#nowMs = Math.max(this.#nowMs, endMs);
  }

  /** Advances time by `ms` without firing a timer, as work on the event loop does. */
  spend(ms: number): void {
    this.#nowMs += ms;
  }

  /** Like `advance`, but lets pending promises settle before each timer and at the end. */
  async pass(ms: number): Promise<void> {
    const endMs = this.#nowMs + ms;
    do await settled();
    while (this.#fireNext(endMs));
    this.#nowMs = Math.max(this.#nowMs, endMs);
    await settled();
  }

  #fireNext(endMs: number): boolean {
    let next: Timer | undefined;
    for (const timer of this.#timers) {
      if (timer.atMs <= endMs && (next === undefined || timer.atMs < next.atMs)) next = timer;
    }
    if (next === undefined) return false;
    this.#timers = this.#timers.filter((one) => one !== next);
    this.#nowMs = Math.max(this.#nowMs, next.atMs);
    next.fn();
    return true;
  }
}

/** Waits a few event loop iterations, so that pending promises and in-memory deliveries complete. */
export async function settled(): Promise<void> {
  for (let turn = 0; turn < 4; turn += 1) {
    // oxlint-disable-next-line no-restricted-globals -- only tests wait, and no time passes.
    await new Promise((resolve) => void setImmediate(resolve));
  }
}
