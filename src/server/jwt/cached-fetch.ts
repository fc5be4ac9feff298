/** Caches a provider's document. One fetch runs at a time, and only its success replaces the value. */
import { pause } from "../../lib/async/pause.ts";
import type { Clock } from "../../lib/clock.ts";

/** Minimum time between the starts of two fetches. */
const intervalMs = 1_000;

export class CachedFetch<T extends object> {
  readonly #clock: Clock;
  readonly #load: () => Promise<T>;
  #value: T | undefined;
  #running: Promise<T> | undefined;
  #next: Promise<T> | undefined;
  #startedMs = -Infinity;

  constructor(clock: Clock, load: () => Promise<T>) {
    this.#clock = clock;
    this.#load = load;
  }

  /** The fetch in flight. */
  get running(): Promise<T> | undefined {
    return this.#running;
  }

  /** Returns the last fetched value, and fetches only if there is none. */
  current(): Promise<T> {
    return this.#value === undefined ? this.refetch() : Promise.resolve(this.#value);
  }

  /** Joins the fetch in flight, or the next one that the rate limit allows. Rejects as `load` does. */
  refetch(): Promise<T> {
    if (this.#running !== undefined) return this.#running;
    if (this.#next !== undefined) return this.#next;

    const delayMs = this.#startedMs + intervalMs - this.#clock.monotonicMs();
    if (delayMs <= 0) return this.#start();

    this.#next = pause(this.#clock, delayMs).then(() => this.#start());
    return this.#next;
  }

  #start(): Promise<T> {
    this.#next = undefined;
    this.#startedMs = this.#clock.monotonicMs();
    this.#running = this.#load()
      .then((value) => {
        this.#value = value;
        return value;
      })
      .finally(() => {
        this.#running = undefined;
      });
    return this.#running;
  }
}
