/** Measures a namespace against its quota. */
import * as codes from "../../domain/errors/codes.ts";
import type { NamespaceUsage, NamespaceQuota } from "../../wire/namespaces/structs.ts";
import { services, checks } from "../catalog/tables.ts";
import { kvs } from "../kv/tables.ts";
import { sessions } from "../sessions/table.ts";
import type { Scope } from "../store/scope.ts";
import { contenders } from "../coordination/contenders.ts";

/** The amounts that each write is checked against. `countObjects` is too slow for that. */
type Amounts = Omit<NamespaceUsage, "Objects">;

const units: Readonly<Record<keyof Amounts, string>> = {
  Keys: "keys",
  Bytes: "bytes of keys and values",
  Instances: "service instances",
  Checks: "checks",
  Sessions: "sessions",
};

export const quotaResources = Object.keys(units) as readonly (keyof Amounts)[];

/** O(1). A waiter counts as the key that its grant may create, because a handover cannot be refused. */
export function usageOf(scope: Scope): Amounts {
  return {
    Keys: kvs.scan(scope).size + contenders.scanIndex(scope, "queued").size,
    Bytes: kvs.bytes(scope) + contenders.bytes(scope),
    Instances: services.scan(scope).size,
    Checks: checks.scan(scope).size,
    Sessions: sessions.scan(scope).size,
  };
}

/** Objects only to growth, so that a namespace above a lowered quota can still be updated and cleaned up. */
export function quotaProblem(
  scope: Scope,
  quota: NamespaceQuota,
  { before, after }: Readonly<Record<"before" | "after", Amounts>>,
): string | undefined {
  const over = quotaResources.find(
    (name) => quota[name] > 0 && after[name] > Math.max(quota[name], before[name]),
  );
  return (
    over &&
    `${codes.quotaExceeded.text}: "${scope.namespace}" may have ${quota[over]} ${units[over]}, and this write needs ${after[over]}`
  );
}
