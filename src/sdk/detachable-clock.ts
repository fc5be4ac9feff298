import type { BaseClock } from "../lib/clock.ts";
import { clock } from "./runtime.ts";
import { Timer } from "../lib/async/timer.ts";

/** A clock whose timers keep the process alive, except while it is detached. Browsers cannot detach it. */
export class DetachableClock implements BaseClock {
  readonly monotonicMs: BaseClock["monotonicMs"] = () => clock.monotonicMs();
  readonly wallMs: BaseClock["wallMs"] = () => clock.wallMs();
  readonly #timers = new Set<Timer>();
  #isDetached = false;

  readonly after: BaseClock["after"] = (delayMs, fn) => {
    const fire = (): void => {
      this.#timers.delete(timer);
      fn();
    };
    const timer = new Timer(globalThis, delayMs, fire);
    this.#timers.add(timer);
    if (this.#isDetached) timer.setDetached(true);
    return {
      [Symbol.dispose]: () => {
        this.#timers.delete(timer);
        timer[Symbol.dispose]();
      },
    };
  };

  setDetached(isDetached: boolean): void {
    this.#isDetached = isDetached;
    for (const timer of this.#timers) timer.setDetached(isDetached);
  }
}
