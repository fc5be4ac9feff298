/**
 * Releases simultaneously woken blocking queries in groups, with I/O in between.
 *
 * One change may wake twenty thousand queries. Running them together would block the event loop for seconds and cost
 * the server its leadership.
 */
import type { Clock } from "../lib/clock.ts";
import type { Scope } from "../state/store/scope.ts";

/** A few milliseconds of work. */
const groupMax = 64;
/** Time window of one group. */
const groupMs = 5;

export class WakeGate {
  readonly #clock: Clock;
  #groupEndMs = 0;
  #count = 0;
  #waiting: (() => void)[] = [];
  readonly #sleeping = new Set<() => void>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Returns `undefined` to proceed immediately, or a promise to wait for. */
  enter(): Promise<void> | undefined {
    const nowMs = this.#clock.monotonicMs();
    if (this.#waiting.length === 0) {
      if (nowMs >= this.#groupEndMs) {
        this.#groupEndMs = nowMs + groupMs;
        this.#count = 0;
      }
      this.#count += 1;
      if (this.#count <= groupMax) return undefined;
      this.#clock.after(1, () => this.#releaseGroup());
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

  #releaseGroup(): void {
    const waiting = this.#waiting;
    this.#waiting = waiting.slice(groupMax);
    if (this.#waiting.length > 0) this.#clock.after(1, () => this.#releaseGroup());
    for (const goOn of waiting.slice(0, groupMax)) goOn();
  }
}

/** One gate per store, whose readers share an event loop. */
const gates = new WeakMap<Scope, WakeGate>();

export function wakeGateOf(store: Scope, clock: Clock): WakeGate {
  const known = gates.get(store);
  if (known !== undefined) return known;
  const made = new WakeGate(clock);
  gates.set(store, made);
  return made;
}
