/**
 * Computes how long a holder may rely on its lock after it sent a renewal that succeeded.
 *
 * A session can end at any moment after that renewal: its node's check fails, its agent leaves, or an operator destroys
 * it. Only the lock delay then keeps others out, so the lock delay bounds the safe time. Without a usable lock delay,
 * the session gets no checks, and its TTL is the bound.
 */

export interface SafeTimeInput {
  readonly ttlMs: number;
  /** Time for which the servers keep others out after the session has ended. */
  readonly lockDelayMs: number;
  /** Time that the holder needs to stop after its signal aborts. */
  readonly stopMs: number;
}

export interface SafeTime {
  readonly safeMs: number;
  /** False if a failed node check would free the lock too early. */
  readonly allowsNodeChecks: boolean;
}

/** Servers shorten longer lock delays to this. */
const lockDelayMsMax = 60_000;
/** A shorter safe time would not outlast a leader election. */
const safeMsMin = 4_000;
/** Allows for late timers and clock drift. */
const marginMsMax = 1_000;

export function safeTimeOf({ ttlMs, lockDelayMs, stopMs }: SafeTimeInput): SafeTime {
  const within = (boundMs: number): number => boundMs - Math.min(marginMsMax, boundMs / 10) - stopMs;
  const delayedMs = within(Math.min(lockDelayMs, lockDelayMsMax));
  return delayedMs >= safeMsMin
    ? { safeMs: Math.min(ttlMs, delayedMs), allowsNodeChecks: true }
    : { safeMs: within(ttlMs), allowsNodeChecks: false };
}
