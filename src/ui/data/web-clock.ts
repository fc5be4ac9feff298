import { monotonicMs, wallMs, type BaseClock } from "../../lib/clock.ts";

/** Clock for pages and workers. */
export const webClock: BaseClock = {
  monotonicMs: () => monotonicMs(performance.now()),
  wallMs: () => wallMs(Date.now()),
  after: (delayMs, fn) => {
    const timer = setTimeout(fn, delayMs);
    return { [Symbol.dispose]: () => clearTimeout(timer) };
  },
};
