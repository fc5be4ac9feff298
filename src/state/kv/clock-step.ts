/** Moves the expiry and due times of all namespaces with a step of the leader's clock, which keeps their time left. */
import type { SlicedWork } from "../../lib/async/sliced-work.ts";
import { namespaceScopes } from "../namespaces/table.ts";
import type { Scope } from "../store/scope.ts";
import { Cell } from "../store/cell.ts";
import { kvHistoryLog, kvs } from "./tables.ts";
import { nextDueMs } from "../queues/withheld.ts";
import { stepOverrides, nextOverrideDueMs } from "../overrides/table.ts";

/** Steps that a server remembers. A reading of the cluster time is far younger than that many steps. */
export const clockStepsMax = 64;

class AppliedSteps {
  /** Oldest first. */
  list: readonly { readonly index: number; readonly byMs: number }[] = [];

  clone(): AppliedSteps {
    return Object.assign(new AppliedSteps(), { list: this.list });
  }
}

/** The latest steps that this server has applied since it loaded a snapshot. */
export const appliedClockSteps = new Cell("clock-steps", "cluster", () => new AppliedSteps());

/** Keys keep their indexes and get no version, as in a renewal. Overrides with an end get the step's index. */
export function* applyClockStep(
  store: Scope,
  index: number,
  { fromMs, toMs }: { readonly fromMs: number; readonly toMs: number },
): SlicedWork<void> {
  for (const scope of namespaceScopes(store)) {
    for (const before of kvs.scanIndex(scope, "byExpiry").clone().values()) {
      // 0 would make the key permanent.
      const ExpiresAt = Math.max(1, before.ExpiresAt + toMs - fromMs);
      kvs.amend(scope, { before, after: { ...before, ExpiresAt } });
      yield;
    }

    for (const before of kvs.scanIndex(scope, "withheld").clone().values()) {
      if (before.Item?.State !== "delayed") break;
      const DueAt = Math.max(1, before.Item.DueAt + toMs - fromMs);
      kvs.amend(scope, { before, after: { ...before, Item: { ...before.Item, DueAt } } });
      yield;
    }

    yield* stepOverrides(scope, index, toMs - fromMs);
    if (kvHistoryLog.read(scope).timeMs !== 0) kvHistoryLog.write(scope).timeMs = toMs;
    yield;
  }

  const steps = appliedClockSteps.write(store);
  steps.list = [...steps.list, { index, byMs: toMs - fromMs }].slice(-clockStepsMax);
}

/** Returns the leader's time at the last KV command in a namespace in which anything expires or is delayed. */
export function lastExpiryTimeMs(store: Scope): number | undefined {
  const scopes = namespaceScopes(store).filter(
    (scope) =>
      kvs.scanIndex(scope, "byExpiry").size > 0 ||
      (nextDueMs(scope) ?? nextOverrideDueMs(scope)) !== undefined,
  );
  if (scopes.length === 0) return undefined;
  return scopes.reduce((latest, scope) => Math.max(latest, kvHistoryLog.read(scope).timeMs), 0);
}
