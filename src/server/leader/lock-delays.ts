import type { Clock, MonotonicMs } from "../../lib/clock.ts";
import { millisecondNs } from "../../lib/duration.ts";
import type { LockDelayTable } from "../context.ts";
import type { LockDelays } from "../../state/store/storage.ts";

/**
 * Tracks lock delays, which let a former holder notice a forced release before another acquires the key. Every server
 * keeps a table; only the leader's is consulted.
 */
export function createLockDelays(clock: Clock): LockDelayTable & LockDelays {
  const endsAtMs = new Map<string, MonotonicMs>();
  return {
    remainingMs(key) {
      const endMs = endsAtMs.get(key);
      return endMs === undefined ? 0 : Math.max(0, endMs - clock.monotonicMs());
    },
    start(key, delayNs, sinceMs = Infinity) {
      const delayMs = delayNs / millisecondNs - Math.max(0, clock.wallMs() - sinceMs);
      if (delayMs <= 0) return;
      const endMs = (clock.monotonicMs() + delayMs) as MonotonicMs;
      endsAtMs.set(key, endMs);
      clock.after(delayMs, () => {
        // A later delay on the same key has its own timer.
        if (endsAtMs.get(key) === endMs) endsAtMs.delete(key);
      });
    },
  };
}
