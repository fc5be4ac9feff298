/** The error of a host's wall clock. It outlasts restarts, and keeps stepping after all other faults have healed. */
import type { Rng } from "../../src/lib/rng.ts";
import type { Scheduler } from "./scheduler.ts";

const hourMs = 3_600_000;

export interface WallClockPlan {
  /** A clock is ahead or behind by up to this much. */
  readonly errorMsMax: number;
  /** Mean time between two steps of one clock; 0 disables steps. */
  readonly stepIntervalMs: number;
}

export function drawWallClockPlan(rng: Rng): WallClockPlan {
  if (rng.chance(1, 4)) return { errorMsMax: 0, stepIntervalMs: 0 };
  return {
    errorMsMax: rng.chance(1, 4) ? 60_000 : 12 * hourMs,
    stepIntervalMs: rng.chance(1, 2) ? 0 : 5_000 + rng.below(60_000),
  };
}

export interface WallClockDeps {
  readonly scheduler: Scheduler;
  readonly plan: WallClockPlan;
  readonly rng: Rng;
  readonly log: (line: string) => void;
}

export class WallClock {
  readonly #deps: WallClockDeps;
  /** Positive if the clock is ahead. A scenario may set it. */
  errorMs: number;
  stepCount = 0;

  constructor(deps: WallClockDeps) {
    this.#deps = deps;
    this.errorMs = this.#drawErrorMs();
    if (deps.plan.stepIntervalMs > 0) this.#scheduleStep();
  }

  /** One clock in three is right, so that a step is often a correction by NTP. */
  #drawErrorMs(): number {
    const { rng, plan } = this.#deps;
    return rng.chance(1, 3) ? 0 : rng.below(2 * plan.errorMsMax + 1) - plan.errorMsMax;
  }

  #scheduleStep(): void {
    const { scheduler, plan, rng, log } = this.#deps;
    scheduler.after(1 + rng.below(2 * plan.stepIntervalMs), undefined, () => {
      this.errorMs = this.#drawErrorMs();
      this.stepCount += 1;
      log(`is now off by ${this.errorMs} ms`);
      this.#scheduleStep();
    });
  }
}

/** Counts the steps, and the clocks that are now over an hour off. Omits a count of zero. */
export function clockFaultsOf(hosts: readonly { readonly wallClock: WallClock }[]): Record<string, number> {
  const counts = {
    "clock step": hosts.reduce((sum, { wallClock }) => sum + wallClock.stepCount, 0),
    "wrong clock": hosts.filter(({ wallClock }) => Math.abs(wallClock.errorMs) > hourMs).length,
  };
  return Object.fromEntries(Object.entries(counts).filter(([, count]) => count > 0));
}
