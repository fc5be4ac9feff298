import { monotonicMs, wallMs, type Clock, type BaseClock } from "../lib/clock.ts";
import { memoryLimitBytes } from "./host/memory-limit.ts";
import { utcOffsetMinutes } from "./host/time-zone.ts";
import { withSlicer } from "../lib/scheduling/scheduler.ts";

const timers = { pending: 0 };

const time: BaseClock = {
  monotonicMs: () => monotonicMs(performance.now()),
  wallMs: () => wallMs(Date.now()),
  cpuMs: () => {
    // Node 20 measures only the whole process.
    const { user, system } =
      typeof process.threadCpuUsage === "function" ? process.threadCpuUsage() : process.cpuUsage();
    return (user + system) / 1000;
  },
  utcOffsetMinutes,
  after: (delayMs, fn) => {
    // `setTimeout` fires immediately for delays above 2^31 - 1 ms, so long timers wait in steps.
    // It also drops a fraction, and a caller that wakes before its deadline must wake again.
    let leftMs = Math.ceil(delayMs);
    let timer = setTimeout(step, Math.min(leftMs, longestTimerMs));
    let isPending = true;
    timers.pending += 1;
    const end = (): void => {
      if (isPending) timers.pending -= 1;
      isPending = false;
    };
    function step(): void {
      leftMs -= longestTimerMs;
      if (leftMs > 0) {
        timer = setTimeout(step, Math.min(leftMs, longestTimerMs));
        return;
      }
      end();
      fn();
    }
    return {
      [Symbol.dispose]: () => {
        clearTimeout(timer);
        end();
      },
    };
  },
};

export const systemClock: Clock = withSlicer(time, { memoryLimitBytes: memoryLimitBytes() });

const longestTimerMs = 2 ** 31 - 1;

/** Returns the number of `systemClock` timers that have neither fired nor been disposed. */
export function pendingTimers(): number {
  return timers.pending;
}

/** Calls `run` after pending I/O events have been handled. */
export function afterIo(run: () => void): void {
  setImmediate(run);
}
