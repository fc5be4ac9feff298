import { Timer } from "../lib/async/timer.ts";

/** Replaces `setTimeout` for a delay that is not a constant, in code that has no clock. */
export function startTimer(delayMs: number, fn: () => void): Timer {
  return new Timer(globalThis, delayMs, fn);
}

/** Like `startTimer`, but the timer does not keep the process alive. */
export function startBackgroundTimer(delayMs: number, fn: () => void): Disposable {
  return startTimer(delayMs, fn).setDetached(true);
}
