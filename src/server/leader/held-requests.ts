import { pauseOrChange } from "../../lib/async/pause.ts";
import type { Caller, ServerContext } from "../context.ts";

/** Retry jitter is at most the hold timeout divided by this. */
const retryFraction = 16;

/** The requests that wait for a leader between two attempts. */
export class HeldRequests {
  readonly #context: ServerContext;
  readonly #waiting = new Set<() => void>();

  constructor(context: ServerContext) {
    this.#context = context;
  }

  /**
   * Sleeps until this server is ready as leader, the retry is due, or the caller cancels. An urgent call also wakes
   * when another leader is known.
   */
  pause({ signal, job }: Caller, isUrgent: boolean): Promise<void> {
    const { clock, settings, random } = this.#context;
    const delayMs = 1 + random(Math.max(1, Math.floor(settings.rpcHoldTimeoutMs / retryFraction)));
    const subscribe = (wake: () => void): Disposable => {
      const all = new DisposableStack();
      all.use(this.onWake(wake));
      if (isUrgent) all.use(this.#context.consensus.onFollowing?.(wake));
      return all;
    };
    const paused = pauseOrChange(subscribe, { clock, delayMs, signal });
    job.trace?.during("leader", paused);
    return paused;
  }

  onWake(wake: () => void): Disposable {
    this.#waiting.add(wake);
    return { [Symbol.dispose]: () => void this.#waiting.delete(wake) };
  }

  wakeAll(): void {
    for (const wake of this.#waiting) wake();
  }
}
