/** Asks equivalent servers in order, without waiting for a silent one. Source: RFC 8305, section 5. */
import type { BaseClock } from "../clock.ts";

export interface Attempt<Value> {
  /** Resolves with `undefined` if the server fails. A rejection fails the whole call. */
  run(): Promise<Value | undefined>;
  /** Time after which the next attempt starts beside this one. Without it, the next waits for a failure. */
  readonly headStartMs?: number | undefined;
}

/** Resolves with the first value, or with `undefined` once all attempts have failed. Cancels no attempt. */
export function failover<Value>(
  clock: BaseClock,
  attempts: readonly Attempt<Value>[],
): Promise<Value | undefined> {
  return new Promise((resolve, reject) => {
    const waiting = [...attempts];
    let runningCount = 0;
    let timer: Disposable | undefined;
    const startNoMore = (): void => {
      waiting.length = 0;
      timer?.[Symbol.dispose]();
    };

    const startNext = (): void => {
      timer?.[Symbol.dispose]();
      const attempt = waiting.shift();
      if (attempt === undefined) return runningCount === 0 ? resolve(undefined) : undefined;

      runningCount += 1;
      if (attempt.headStartMs !== undefined && waiting.length > 0) {
        timer = clock.after(attempt.headStartMs, startNext);
      }
      attempt.run().then(
        (value) => {
          runningCount -= 1;
          if (value === undefined) return startNext();
          startNoMore();
          return resolve(value);
        },
        (error: Error) => {
          startNoMore();
          reject(error);
        },
      );
    };

    startNext();
  });
}
