/** Flap damping of a check, a Proconsul extension modelled on BGP route flap damping (RFC 2439). */
import { millisecondNs } from "../../lib/duration.ts";
import type { Infer } from "../schema/codec.ts";
import { durationText, int } from "../schema/scalars.ts";
import { sparse, struct } from "../schema/struct.ts";

/** Zero selects a field's default. */
export const CheckDamping = struct(
  "CheckDamping",
  sparse({ HalfLife: durationText, MaxHold: durationText, SuppressThreshold: int, ReuseThreshold: int }),
  { snakeCase: true },
);
export type CheckDamping = Infer<typeof CheckDamping>;

export interface DampingRule {
  readonly halfLifeMs: number;
  readonly maxHoldMs: number;
  /** A hold can start from this penalty on. */
  readonly suppress: number;
  /** A hold ends when the penalty has decayed to this. */
  readonly reuse: number;
}

const durationMaxMs = 24 * 3_600_000;

/** Applies the defaults. */
export function dampingRule({
  HalfLife,
  MaxHold,
  SuppressThreshold,
  ReuseThreshold,
}: CheckDamping): DampingRule {
  return {
    halfLifeMs: HalfLife / millisecondNs || 120_000,
    maxHoldMs: MaxHold / millisecondNs || 900_000,
    suppress: SuppressThreshold || 3500,
    reuse: ReuseThreshold || 750,
  };
}

/** Returns the first validation error, or `undefined`. */
export function dampingProblem(damping: CheckDamping): string | undefined {
  const { halfLifeMs, maxHoldMs, suppress, reuse } = dampingRule(damping);
  if ([halfLifeMs, maxHoldMs].some((ms) => ms < 1000 || ms > durationMaxMs)) {
    return "Damping.HalfLife and Damping.MaxHold must be from 1s to 24h";
  }
  if (reuse < 0 || reuse >= suppress) {
    return `Damping.ReuseThreshold (${reuse}) must be positive and below Damping.SuppressThreshold (${suppress})`;
  }
  return undefined;
}
