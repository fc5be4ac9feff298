/** Renewal schedule for leaf certificates: well before expiry, and with jitter. */

/** A time range in Unix milliseconds. */
export interface Window {
  readonly fromMs: number;
  readonly toMs: number;
}

/** Renewal window as fractions of the lifetime. After it, renewal is immediate. */
const shares = { from: 0.6, to: 0.9 } as const;
/** A certificate with a shorter lifetime is always due. */
const lifetimeMinMs = 600_000;
const skewMaxMs = 600_000;

/** Reports whether a past event seems to lie ahead: its clock was wrong, or ours has been set back since. */
export function isInFuture(eventMs: number, nowMs: number): boolean {
  return eventMs > nowMs + skewMaxMs;
}

/**
 * Returns the window from which to pick a random renewal time. It collapses to now if it has passed.
 *
 *     0                  60 %          90 %
 *     issued ------------|=============|!!!!!| expires
 */
export function renewalWindow({ fromMs, toMs }: Window, nowMs: number): Window {
  // Not at once, because the signer's clock may still be wrong.
  if (isInFuture(fromMs, nowMs)) return { fromMs: nowMs + skewMaxMs / 2, toMs: nowMs + skewMaxMs };
  const livesMs = toMs - fromMs;
  const lastMs = fromMs + livesMs * shares.to;
  if (livesMs < lifetimeMinMs || nowMs >= lastMs) return { fromMs: nowMs, toMs: nowMs };
  return { fromMs: Math.max(nowMs, fromMs + livesMs * shares.from), toMs: lastMs };
}

/** Spreads renewals after a root rotation, and again after each rate-limited attempt, because servers limit signing. */
export const rotationSpreadMs = 30_000;
