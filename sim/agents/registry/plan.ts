/** The conditions of one run, drawn from its seed. */
import type { Rng } from "../../../src/lib/rng.ts";
import { pick } from "../scenario.ts";

const topics = ["services", "shared", "checks", "roaming", "ttl", "maintenance"] as const;

export const lateMsMax = 1_500;

export interface Plan {
  /** Most runs have few topics and services, so that their calls collide often. */
  readonly topics: readonly (typeof topics)[number][];
  readonly serviceCount: number;
  readonly callCount: number;
  /** Longest pause between two calls. */
  readonly pauseMsMax: number;
  readonly diskMsMax: number;
  readonly diskErrorPercent: number;
  readonly networkMsMax: number;
  /** Age of the answers to stale reads. */
  readonly lagMs: number;
  /** Calls to the servers that fail, before or after they took effect. */
  readonly serverErrorPercent: number;
  /** Writes that the agent abandons, and that reach the leader up to `lateMsMax` later. */
  readonly latePercent: number;
  /** Chance of a crash or a shutdown after each call. */
  readonly restartPercent: number;
  readonly syncIntervalMs: number;
}

/** Back-to-back anti-entropy runs, with calls far enough apart that the catalog is checked after most of them. */
const laggingOnly = {
  pauseMsMax: 120,
  networkMsMax: 20,
  lagMs: 1_000,
  syncIntervalMs: 5,
  serverErrorPercent: 0,
  latePercent: 0,
  restartPercent: 0,
};

export function drawPlan(rng: Rng): Plan {
  const plan: Plan = {
    topics: pick(rng, [topics, [pick(rng, topics)], ["services", pick(rng, topics)]]),
    serviceCount: 1 + rng.below(3),
    callCount: 80,
    pauseMsMax: pick(rng, [5, 30, 100]),
    diskMsMax: pick(rng, [2, 15, 60]),
    diskErrorPercent: pick(rng, [0, 0, 5, 30]),
    networkMsMax: pick(rng, [3, 20, 50]),
    lagMs: pick(rng, [50, 300, 2_000]),
    serverErrorPercent: pick(rng, [0, 0, 0, 15]),
    latePercent: pick(rng, [0, 0, 20]),
    restartPercent: pick(rng, [0, 4, 12]),
    syncIntervalMs: pick(rng, [50, 400, 60_000]),
  };
  return rng.chance(1, 4) ? { ...plan, ...laggingOnly } : plan;
}

/** Tests whether a sync may fail, so that the catalog lags behind an acknowledged call. */
export function losesSyncs({ serverErrorPercent, latePercent }: Plan): boolean {
  return serverErrorPercent + latePercent > 0;
}
