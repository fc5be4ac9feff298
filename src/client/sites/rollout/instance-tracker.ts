/**
 * Follows the instances of one service at one site, and tells lasting failures from restarts. Pure.
 *
 * Each instance has its own time of failure, so restarts that overlap do not add up to one long breach. The result is a
 * count, so an instance that deregisters is missed, and one that replaces it makes up for it.
 */
import type { GateReading, InstanceStatus } from "./gates.ts";

export interface Expectation {
  readonly healthy: readonly InstanceStatus[];
  readonly count: number;
  /** Share of `count` that may be missing. */
  readonly tolerancePercent: number;
}

export class InstanceTracker {
  /** The instances that are healthy or excused in the latest reading. */
  healthyCount = 0;
  readonly #expectation: Expectation;
  readonly #neededCount: number;
  /** Maintenance excuses an instance until it is healthy again, also if it deregisters or is slow to start. */
  readonly #known = new Map<string, "healthy" | "excused" | { readonly sinceMs: number }>();
  /** Instances that were missing from the first reading, and so have no name. */
  #unnamed: { readonly count: number; readonly sinceMs: number } | undefined;
  /** Start of the time in which over half are missing. That finds instances that take turns to crash. */
  #lowSinceMs = Infinity;

  constructor(expectation: Expectation) {
    const { count, tolerancePercent } = expectation;
    this.#expectation = expectation;
    this.#neededCount = count - Math.floor((count * tolerancePercent) / 100);
  }

  update({ instances }: GateReading, nowMs: number): void {
    const { healthy, count } = this.#expectation;
    const known = this.#known;
    for (const [id, state] of known) {
      if (state === "healthy" && !instances.has(id)) known.set(id, { sinceMs: nowMs });
    }
    for (const [id, status] of instances) {
      if (status === "maintenance") known.set(id, "excused");
      else if (healthy.includes(status)) known.set(id, "healthy");
      else if (known.get(id) === "healthy") known.set(id, { sinceMs: nowMs });
    }
    this.healthyCount = this.#countAfter(Infinity);
    this.#unnamed ??= { count: Math.max(0, count - this.healthyCount), sinceMs: nowMs };
    const isLow = this.healthyCount < Math.min(this.#neededCount, count / 2);
    this.#lowSinceMs = isLow ? Math.min(this.#lowSinceMs, nowMs) : Infinity;
  }

  /** Tests if too many instances have been missing from `timeMs` or earlier until the latest reading. */
  isBreachedSince(timeMs: number): boolean {
    if (this.healthyCount >= this.#neededCount) return false;
    return this.#lowSinceMs <= timeMs || this.#countAfter(timeMs) < this.#neededCount;
  }

  /** Counts the instances that had not failed yet at `timeMs`, or have recovered. */
  #countAfter(timeMs: number): number {
    let count = this.#unnamed !== undefined && this.#unnamed.sinceMs > timeMs ? this.#unnamed.count : 0;
    for (const state of this.#known.values()) {
      if (typeof state === "string" || state.sinceMs > timeMs) count += 1;
    }
    return count;
  }
}
