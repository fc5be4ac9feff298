/** Caches a provider's document. One fetch runs at a time, and only its success replaces the value. */
import { JwtError } from "../../acl/jwt/jwt.ts";
import { pause, within } from "../../lib/async/pause.ts";
import type { Clock } from "../../lib/clock.ts";

/** Minimum time between the starts of two fetches. */
const intervalMs = 1_000;
/** Age from which a caller fetches the value again, so that what the provider has withdrawn ends. */
const ageMsMax = 300_000;
/** Time from the start of such a fetch until callers use the old value instead. */
const refreshWaitMs = 3_000;
/** Time after a failed fetch for which the old value is used at once. */
const failureBackoffMs = 30_000;

export class CachedFetch<T extends object> {
  readonly #clock: Clock;
  readonly #load: () => Promise<T>;
  #value: T | undefined;
  #running: Promise<T> | undefined;
  #next: Promise<T> | undefined;
  #startedMs = -Infinity;
  #refreshAtMs = -Infinity;

  constructor(clock: Clock, load: () => Promise<T>) {
    this.#clock = clock;
    this.#load = load;
  }

  /** The fetch in flight. */
  get running(): Promise<T> | undefined {
    return this.#running;
  }

  /** Returns the last fetched value. Refreshes an old one first, but keeps it if the provider fails or hangs. */
  async current(): Promise<T> {
    const cached = this.#value;
    if (cached === undefined) return await this.refetch();
    if (this.#clock.monotonicMs() < this.#refreshAtMs) return cached;

    const refreshed = this.refetch().catch((error: unknown) => {
      if (!(error instanceof JwtError)) throw error;
      return cached;
    });
    const leftMs = this.#startedMs + refreshWaitMs - this.#clock.monotonicMs();
    return leftMs > 0 ? ((await within(this.#clock, leftMs, refreshed)) ?? cached) : cached;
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
      .then(
        (value) => {
          this.#value = value;
          this.#refreshAtMs = this.#startedMs + ageMsMax;
          return value;
        },
        (error: unknown) => {
          this.#refreshAtMs = Math.max(this.#refreshAtMs, this.#clock.monotonicMs() + failureBackoffMs);
          throw error;
        },
      )
      .finally(() => {
        this.#running = undefined;
      });
    return this.#running;
  }
}
