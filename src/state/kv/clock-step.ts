/** Moves the expiry and due times of all namespaces with a step of the leader's clock, which keeps their time left. */
import { namespaceScopes } from "../namespaces/table.ts";
import type { Scope } from "../store/scope.ts";
import { topic } from "../store/watch.ts";
import { kvHistoryLog, kvs } from "./tables.ts";
import { nextDueMs } from "../queues/withheld.ts";

export const clockStepTopic = topic("kv-clock-step");

/** Like a renewal, it raises no index and records no version. */
export function applyClockStep(
  store: Scope,
  { fromMs, toMs }: { readonly fromMs: number; readonly toMs: number },
): void {
  for (const scope of namespaceScopes(store)) {
    for (const before of kvs.scanIndex(scope, "byExpiry").clone().values()) {
      // 0 would make the key permanent.
      const ExpiresAt = Math.max(1, before.ExpiresAt + toMs - fromMs);
      kvs.amend(scope, { before, after: { ...before, ExpiresAt } });
    }
    for (const before of kvs.scanIndex(scope, "withheld").clone().values()) {
      if (before.Item?.State !== "delayed") break;
      const DueAt = Math.max(1, before.Item.DueAt + toMs - fromMs);
      kvs.amend(scope, { before, after: { ...before, Item: { ...before.Item, DueAt } } });
    }
    if (kvHistoryLog.read(scope).timeMs !== 0) kvHistoryLog.write(scope).timeMs = toMs;
  }
  store.fire(clockStepTopic);
}

/** Returns the leader's time at the last KV command in a namespace with expiring keys or delayed items, if any. */
export function lastExpiryTimeMs(store: Scope): number | undefined {
  const scopes = namespaceScopes(store).filter(
    (scope) => kvs.scanIndex(scope, "byExpiry").size > 0 || nextDueMs(scope) !== undefined,
  );
  if (scopes.length === 0) return undefined;
  return scopes.reduce((latest, scope) => Math.max(latest, kvHistoryLog.read(scope).timeMs), 0);
}
