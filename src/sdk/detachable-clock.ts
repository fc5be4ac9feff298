import type { BaseClock } from "../lib/clock.ts";
import { clock, timerMsMax } from "./runtime.ts";

/** A clock whose timers keep the process alive, except while it is detached. Browsers cannot detach it. */
export class DetachableClock implements BaseClock {
  readonly monotonicMs: BaseClock["monotonicMs"] = () => clock.monotonicMs();
  readonly wallMs: BaseClock["wallMs"] = () => clock.wallMs();
  readonly #timers = new Set<unknown>();
  #isDetached = false;

  readonly after: BaseClock["after"] = (delayMs, fn) => {
    const fire = (): void => {
      this.#timers.delete(timer);
      fn();
    };
    const timer = setTimeout(fire, Math.max(0, Math.min(delayMs, timerMsMax)));
    this.#timers.add(timer);
    if (this.#isDetached) this.#apply(timer);
    return {
      [Symbol.dispose]: () => {
        this.#timers.delete(timer);
        clearTimeout(timer);
      },
    };
  };

  setDetached(isDetached: boolean): void {
    this.#isDetached = isDetached;
    for (const timer of this.#timers) this.#apply(timer);
  }

  #apply(timer: unknown): void {
    (timer as { ref?(): void; unref?(): void })[this.#isDetached ? "unref" : "ref"]?.();
  }
}
