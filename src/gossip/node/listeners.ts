import { messageOf } from "../../lib/errors.ts";
import type { Log } from "../../lib/log.ts";

/** A set of listeners. An exception in one is logged and does not affect the others. */
export class Listeners<T> {
  readonly #log: Log;
  readonly #listeners = new Set<(value: T) => void>();

  constructor(log: Log) {
    this.#log = log;
  }

  /** Subscribes until the result is disposed. */
  add(listener: (value: T) => void): Disposable {
    // Wrap it, so that one function can hold two independent subscriptions.
    const wrapper = (value: T): void => listener(value);
    this.#listeners.add(wrapper);
    return { [Symbol.dispose]: () => void this.#listeners.delete(wrapper) };
  }

  notify(value: T): void {
    for (const listener of this.#listeners) {
      try {
        listener(value);
      } catch (error) {
        this.#log.error(`a listener failed: ${messageOf(error)}`);
      }
    }
  }
}
