/**
 * Detects slow and idle clients with periodic sweeps, so that requests need no timers.
 *
 * Time is counted in sweeps from the first one that sees a phase, so a stalled process does not drop its clients. No
 * limit runs while a handler works or a response streams.
 */
import type { RequestBody } from "./body.ts";

/** Period of the built-in limits. */
export const sweepIntervalMs = 60_000;
/** Sweep interval if a timeout is configured. */
const fineSweepMs = 500;
const bodyBytesMin = 64 * 1024;
const idlePeriodsMax = 15;

/** Configured timeouts. `undefined` leaves the built-in limit. */
export interface ReadTimeouts {
  /** Applies to the head and to the body of a request, each. */
  readonly readMs?: number | undefined;
  readonly readHeaderMs?: number | undefined;
  readonly idleMs?: number | undefined;
}

export interface SweepRules {
  readonly sweepMs: number;
  readonly headMs: number;
  readonly bodyMs: number;
  /** An awaited body must advance by `bodyBytesMin` in each period, or complete. */
  readonly bodyPeriodMs: number;
  readonly idleMs: number;
  /** Limit for the first byte of a new connection. */
  readonly silentMs: number;
}

export function sweepRules({ readMs, readHeaderMs, idleMs }: ReadTimeouts, periodMs: number): SweepRules {
  const isConfigured = (readMs ?? readHeaderMs ?? idleMs) !== undefined;
  const idleLimitMs = idleMs ?? idlePeriodsMax * periodMs;
  return {
    sweepMs: isConfigured ? Math.min(fineSweepMs, periodMs) : periodMs,
    headMs: Math.min(readHeaderMs ?? periodMs, readMs ?? Infinity),
    bodyMs: readMs ?? Infinity,
    bodyPeriodMs: periodMs,
    idleMs: idleLimitMs,
    silentMs: readHeaderMs ?? idleLimitMs,
  };
}

export interface ConnectionProgress {
  /** Body of the current request, if any. */
  readonly body: RequestBody | undefined;
  /** True if a request head is partly received. */
  readonly awaitsHead: boolean;
  readonly requestCount: number;
}

type Phase = "idle" | "head" | "body" | "response";

function phaseOf({ body, awaitsHead }: ConnectionProgress): Phase {
  if (body === undefined) return awaitsHead ? "head" : "idle";
  return body.isAwaited ? "body" : "response";
}

export class SlowClientDetector {
  #phase: Phase | undefined;
  #requestCount = 0;
  #phaseMs = 0;
  /** Value of `#phaseMs` and size of the body when its current period began. */
  #periodStartMs = 0;
  #periodStartBytes = 0;

  /** Call once per sweep. */
  sweep(progress: ConnectionProgress, rules: SweepRules): "slow head" | "slow body" | "idle" | undefined {
    const { requestCount } = progress;
    const phase = phaseOf(progress);
    const receivedBytes = progress.body?.receivedBytes ?? 0;
    if (phase !== this.#phase || requestCount !== this.#requestCount) {
      this.#phase = phase;
      this.#requestCount = requestCount;
      this.#phaseMs = 0;
      this.#periodStartMs = 0;
      this.#periodStartBytes = receivedBytes;
      return undefined;
    }
    this.#phaseMs += rules.sweepMs;
    if (phase === "head") return this.#phaseMs >= rules.headMs ? "slow head" : undefined;
    if (phase === "body") return this.#isSlowBody(receivedBytes, rules) ? "slow body" : undefined;
    const idleMs = requestCount === 0 ? rules.silentMs : rules.idleMs;
    return phase === "idle" && this.#phaseMs >= idleMs ? "idle" : undefined;
  }

  #isSlowBody(receivedBytes: number, { bodyMs, bodyPeriodMs }: SweepRules): boolean {
    if (this.#phaseMs >= bodyMs) return true;
    if (this.#phaseMs - this.#periodStartMs < bodyPeriodMs) return false;
    const isSlow = receivedBytes - this.#periodStartBytes < bodyBytesMin;
    this.#periodStartMs = this.#phaseMs;
    this.#periodStartBytes = receivedBytes;
    return isSlow;
  }
}
