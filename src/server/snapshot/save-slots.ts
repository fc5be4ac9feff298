/** Bounds the saves in progress. Each retains the rows of its snapshot, however they change meanwhile. */
import { orAborted } from "../../lib/async/or-aborted.ts";
import { Semaphore } from "../../lib/async/semaphore.ts";

export const concurrentSavesMax = 4;

export class SaveSlots {
  readonly #semaphore = new Semaphore(concurrentSavesMax);

  /** Waits in order. `signal` ends only a wait, since a caller that has half-closed its connection may still read. */
  async acquire(signal: AbortSignal | undefined): Promise<Disposable> {
    const mustWait = this.#semaphore.isFull;
    const granted = Promise.withResolvers<void>();
    const released = Promise.withResolvers<void>();
    void this.#semaphore.run(() => {
      granted.resolve();
      return released.promise;
    });

    try {
      await orAborted(granted.promise, mustWait ? signal : undefined);
    } catch (error) {
      released.resolve();
      throw error;
    }
    return { [Symbol.dispose]: released.resolve };
  }
}
