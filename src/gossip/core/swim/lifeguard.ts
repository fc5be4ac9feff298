/**
 * Lifeguard's formulas: the local health multiplier, and the suspicion timeout that shrinks with each confirmation.
 *
 * Source: Dadgar, Phillips, Currey, "Lifeguard" (2018), LHA-Probe and LHA-Suspicion. The choice of K and the rounding
 * are memberlist 0.5.0's; test vectors in memberlist.json.
 */
import type { MonotonicMs } from "../../../lib/clock.ts";
import { suspicionMinMs } from "../scaling.ts";
import type { SwimOptions } from "./options.ts";
import { assert } from "../../../lib/assert.ts";

/** Limits a health score to its range. 0 is best. */
export function clampHealthScore(score: number, options: SwimOptions): number {
  assert(options.awarenessMultiplierMax >= 1, "the range of health scores includes 0");
  return Math.max(0, Math.min(score, options.awarenessMultiplierMax - 1));
}

/** Stretches an interval, so that a node that is slow itself gives its peers more time. */
export function scaleByHealth(intervalMs: number, healthScore: number): number {
  return intervalMs * (healthScore + 1);
}

export interface SuspicionBounds {
  /** The paper's K: the number of confirmations that bring the timeout down to `minMs`. */
  readonly confirmationsMax: number;
  readonly minMs: number;
  readonly maxMs: number;
}

export function suspicionBounds(options: SwimOptions, nodeCount: number): SuspicionBounds {
  const minMs = suspicionMinMs({ ...options, nodeCount });
  // K is `suspicionMult` - 2, if the pool has that many nodes besides the suspect and the first accuser.
  const confirmationsMax = nodeCount < options.suspicionMult ? 0 : Math.max(0, options.suspicionMult - 2);
  return { confirmationsMax, minMs, maxMs: minMs * options.suspicionTimeoutMultMax };
}

/** Returns the time from the start of a suspicion to its deadline. Computes in seconds, which decides the rounding. */
export function suspicionTimeoutMs(bounds: SuspicionBounds, confirmations: number): number {
  const { confirmationsMax, minMs, maxMs } = bounds;
  assert(minMs <= maxMs, "a confirmation never extends a suspicion");
  if (confirmationsMax === 0) return minMs;
  const progress = Math.log(confirmations + 1) / Math.log(confirmationsMax + 1);
  const seconds = maxMs / 1000 - progress * (maxMs / 1000 - minMs / 1000);
  return Math.max(minMs, Math.floor(1000 * seconds));
}

/** Timer data of one suspect. */
export interface Suspicion {
  readonly bounds: SuspicionBounds;
  readonly startedMs: MonotonicMs;
  /** Infinity once the node is no longer suspect. */
  deadlineMs: MonotonicMs;
  /** Number of accusers after the first. */
  confirmations: number;
  /** Undefined once no further accuser counts, because a mass failure starts thousands of suspicions. */
  accusers: readonly string[] | undefined;
}

export function startSuspicion(bounds: SuspicionBounds, accuser: string, nowMs: MonotonicMs): Suspicion {
  return {
    bounds,
    startedMs: nowMs,
    deadlineMs: (nowMs + suspicionTimeoutMs(bounds, 0)) as MonotonicMs,
    confirmations: 0,
    accusers: bounds.confirmationsMax > 0 ? [accuser] : undefined,
  };
}

/** Counts a confirmation and shortens the timeout. Returns false for a repeated accuser, or after K confirmations. */
export function addAccuser(suspicion: Suspicion, accuser: string): boolean {
  const { bounds, startedMs, accusers } = suspicion;
  if (accusers === undefined || accusers.includes(accuser)) return false;
  const confirmations = accusers.length;
  suspicion.confirmations = confirmations;
  suspicion.accusers = confirmations < bounds.confirmationsMax ? [...accusers, accuser] : undefined;
  suspicion.deadlineMs = (startedMs + suspicionTimeoutMs(bounds, confirmations)) as MonotonicMs;
  return true;
}
