/**
 * Timeout for one check run or call, as a signal that also fires when that is stopped.
 *
 * Disposing releases the timer and the signal's listeners. `AbortSignal.timeout` would retain the run's memory for the
 * whole timeout: ten seconds, even if the service responds in one millisecond.
 */
import { excludingLookups, LookupMeter } from "../../lib/async/lookups.ts";
import { systemClock } from "../clock.ts";
import type { ResolveHost } from "../net/addresses.ts";

export class Deadline implements Disposable {
  readonly #controller = new AbortController();
  readonly #lookups = new LookupMeter(systemClock);
  readonly #timer: Disposable;
  readonly #stopped: AbortSignal;
  readonly #stop = (): void => this.#controller.abort();
  #isOver = false;

  constructor(timeoutMs: number, stopped: AbortSignal) {
    this.#stopped = stopped;
    this.#timer = excludingLookups(systemClock, this.#lookups.totalMs).after(timeoutMs, () => {
      this.#isOver = true;
      this.#stop();
    });
    stopped.addEventListener("abort", this.#stop);
    if (stopped.aborted) this.#stop();
  }

  get signal(): AbortSignal {
    return this.#controller.signal;
  }

  /** True after a timeout, but not after a cancellation. */
  get isOver(): boolean {
    return this.#isOver;
  }

  /** Wraps a resolver, so that the time of its lookups does not count. */
  excluding(resolveHost: ResolveHost): ResolveHost {
    return (host, signal) => this.#lookups.track(resolveHost(host, signal));
  }

  [Symbol.dispose](): void {
    this.#timer[Symbol.dispose]();
    this.#stopped.removeEventListener("abort", this.#stop);
  }
}
