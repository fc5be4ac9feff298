import type { BaseClock } from "../clock.ts";

/** Bounds the wait for a slot. */
interface WaitLimit {
  readonly clock: BaseClock;
  readonly waitMsMax: number;
  /** Creates the rejection of a task that waited too long. */
  error(): Error;
}

/** Limits concurrent tasks. Waiting tasks start in FIFO order. */
export class Semaphore {
  /** A change applies to later calls of `run`. */
  limit: number;
  #runningCount = 0;
  readonly #waiting: (() => void)[] = [];

  constructor(limit: number) {
    this.limit = limit;
  }

  get isFull(): boolean {
    return this.#runningCount >= this.limit;
  }

  /** Settles as `work` does. Starts it synchronously if a slot is free. */
  async run<T>(work: () => Promise<T>, wait?: WaitLimit): Promise<T> {
    if (this.isFull) await this.#slot(wait);
    else this.#runningCount += 1;
    try {
      return await work();
    } finally {
      // The slot passes directly to the next waiter, so that no new task can take it in between.
      const next = this.#waiting.shift();
      if (next === undefined) this.#runningCount -= 1;
      else next();
    }
  }

  #slot(wait: WaitLimit | undefined): Promise<void> {
    return new Promise((resolve, reject) => {
      const take = (): void => {
        timer?.[Symbol.dispose]();
        resolve();
      };
      const timer = wait?.clock.after(wait.waitMsMax, () => {
        this.#waiting.splice(this.#waiting.indexOf(take), 1);
        reject(wait.error());
      });
      this.#waiting.push(take);
    });
  }
}
