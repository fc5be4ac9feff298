import { monotonicMs, wallMs, type BaseClock } from "../../lib/clock.ts";
import { Timer } from "../../lib/async/timer.ts";

/** Clock for pages and workers. */
export const webClock: BaseClock = {
  monotonicMs: () => monotonicMs(performance.now()),
  wallMs: () => wallMs(Date.now()),
  after: (delayMs, fn) => new Timer(globalThis, delayMs, fn),
};
