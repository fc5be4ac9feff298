/** The time of each lease's last renewal, on the leader's monotonic clock. Never replicated. */
import { millisecondNs } from "../../lib/duration.ts";
import { rowKey } from "../../state/catalog/tables.ts";
import type { HealthCheck } from "../../wire/structs/catalog.ts";
import { type QualifiedId, qualifiedId } from "../../domain/qualified-name.ts";
import { type SlicedWork, forEachSliced } from "../../lib/async/sliced-work.ts";

export type LeasePhase = "live" | "expired" | "abandoned";

interface Renewal {
  /** The lease's check as of the renewal. */
  readonly lease: HealthCheck;
  /** Start of the TTL, with the leader's allowances. */
  atMs: number;
  /** Time of the renewal itself; absent if an earlier leader received it. */
  readonly renewedMs?: number;
  /** The latest phase that the catalog reflects. */
  stored: LeasePhase;
}

export class Renewals {
  readonly #byKey = new Map<string, Renewal>();

  get size(): number {
    return this.#byKey.size;
  }

  has(lease: HealthCheck): boolean {
    return this.#byKey.has(keyOf(lease));
  }

  record(lease: HealthCheck, atMs: number): void {
    this.#byKey.set(keyOf(lease), { lease, atMs, renewedMs: atMs, stored: "live" });
  }

  /** Starts the TTL of a lease that this leader has found in the catalog. */
  adopt(lease: HealthCheck, atMs: number): void {
    this.#byKey.set(keyOf(lease), { lease, atMs, stored: "live" });
  }

  lastRenewalMs(lease: HealthCheck): number | undefined {
    return this.#byKey.get(keyOf(lease))?.renewedMs;
  }

  forget(lease: HealthCheck): void {
    this.#byKey.delete(keyOf(lease));
  }

  forgetAll(isGone: (lease: HealthCheck) => boolean): SlicedWork<void> {
    return forEachSliced(this.#byKey, ([key, { lease }]) => isGone(lease) && this.#byKey.delete(key));
  }

  /** Stops `due` from returning an expired lease until it is abandoned. */
  markExpired(lease: HealthCheck, nowMs: number): void {
    const renewal = this.#byKey.get(keyOf(lease));
    if (renewal !== undefined && phaseOf(renewal, nowMs) !== "live") renewal.stored = "expired";
  }

  /** Discounts a period in which renewals could not arrive. */
  discount(fromMs: number, untilMs: number): void {
    for (const renewal of this.#byKey.values()) if (renewal.atMs <= fromMs) renewal.atMs += untilMs - fromMs;
  }

  phase(lease: HealthCheck, nowMs: number): LeasePhase {
    const renewal = this.#byKey.get(keyOf(lease));
    return renewal === undefined ? "live" : phaseOf(renewal, nowMs);
  }

  /** Yields the leases whose phase the catalog does not reflect yet. */
  *due(nowMs: number): Iterable<HealthCheck> {
    for (const renewal of this.#byKey.values()) {
      const phase = phaseOf(renewal, nowMs);
      if (phase !== "live" && phase !== renewal.stored) yield renewal.lease;
    }
  }
}

function keyOf({ Node, ServiceID, Namespace }: HealthCheck): QualifiedId {
  return qualifiedId(Namespace, rowKey(Node, ServiceID));
}

function phaseOf({ lease: { Definition }, atMs }: Renewal, nowMs: number): LeasePhase {
  const overdueNs = (nowMs - atMs) * millisecondNs - Definition.TTL;
  if (overdueNs < 0) return "live";
  return overdueNs < Definition.DeregisterCriticalServiceAfter ? "expired" : "abandoned";
}
