/** The compactions for which `operator rollback check` has asked. Only the leader that was asked knows them. */
import { featuresInLog, replayLevels } from "../../state/cluster/log-use.ts";
import type { Scope } from "../../state/store/scope.ts";

/** Time for the operator to remove the other obstacles. */
const requestMs = 600_000;

export class RollbackRequests {
  /** Monotonic deadline, by feature level. */
  readonly #untilMs = new Map<number, number>();
  /** Monotonic deadline of the last check, by the feature level of its target. It outlasts the compaction. */
  readonly #plannedUntilMs = new Map<number, number>();

  /** Asks to remove the commands that a server of `serverLevel` cannot replay. */
  add(scope: Scope, serverLevel: number, nowMs: number): void {
    this.#plannedUntilMs.set(serverLevel, nowMs + requestMs);
    for (const level of featuresInLog(scope).map((feature) => replayLevels[feature])) {
      if (level > serverLevel) this.#untilMs.set(level, nowMs + requestMs);
    }
  }

  /** Tests whether a recent check was for a release below a feature level. */
  isPlannedBelow(level: number, nowMs: number): boolean {
    for (const [target, untilMs] of this.#plannedUntilMs) if (target < level && nowMs < untilMs) return true;
    return false;
  }

  /** Consumes the request for a feature level. Returns false if there is none. */
  take(level: number, nowMs: number): boolean {
    const untilMs = this.#untilMs.get(level) ?? -Infinity;
    this.#untilMs.delete(level);
    return nowMs < untilMs;
  }
}
