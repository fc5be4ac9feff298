import type { Clock, MonotonicMs } from "../../lib/clock.ts";
import { millisecondNs } from "../../lib/duration.ts";
import type { LockDelayTable } from "../context.ts";
import type { LockDelays } from "../../state/store/storage.ts";
import { type QualifiedId, splitQualifiedId } from "../../domain/qualified-name.ts";

/** Estimated memory of a delay and its timer beside the key. */
const overheadBytes = 128;

/**
 * Tracks lock delays, which let a former holder notice a forced release before another acquires the key. Every server
 * keeps a table; only the leader's is consulted.
 */
export function createLockDelays(clock: Clock): LockDelayTable & LockDelays {
  const endsAtMs = new Map<string, MonotonicMs>();
  /** The keys whose delay ends within a millisecond share a timer. */
  const keysByEnd = new Map<number, QualifiedId[]>();
  const bytes = new Map<string, number>();

  const count = (key: QualifiedId, sign: 1 | -1): void => {
    const { Namespace: namespace } = splitQualifiedId(key);
    const total = (bytes.get(namespace) ?? 0) + sign * (overheadBytes + key.length);
    if (total === 0) bytes.delete(namespace);
    else bytes.set(namespace, total);
  };
  const end = (key: QualifiedId): void => {
    endsAtMs.delete(key);
    count(key, -1);
  };

  return {
    bytesIn: (namespace) => bytes.get(namespace) ?? 0,
    forget(namespace) {
      for (const key of endsAtMs.keys()) if (splitQualifiedId(key).Namespace === namespace) end(key);
    },
    remainingMs(key) {
      const endMs = endsAtMs.get(key);
      return endMs === undefined ? 0 : Math.max(0, endMs - clock.monotonicMs());
    },
    start(key, delayNs, sinceMs = Infinity) {
      const delayMs = delayNs / millisecondNs - Math.max(0, clock.wallMs() - sinceMs);
      if (delayMs <= 0) return;
      const endMs = (clock.monotonicMs() + delayMs) as MonotonicMs;
      if (!endsAtMs.has(key)) count(key, 1);
      endsAtMs.set(key, endMs);

      const dueMs = Math.ceil(endMs);
      const keys = keysByEnd.get(dueMs);
      if (keys !== undefined) return void keys.push(key);
      keysByEnd.set(dueMs, [key]);
      clock.after(delayMs + dueMs - endMs, () => {
        // A later delay on the same key has its own timer.
        for (const one of keysByEnd.get(dueMs) ?? []) if ((endsAtMs.get(one) ?? Infinity) <= dueMs) end(one);
        keysByEnd.delete(dueMs);
      });
    },
  };
}
