/** Measures a namespace against its quota. */
import * as codes from "../../domain/errors/codes.ts";
import type { NamespaceQuota } from "../../wire/namespaces/structs.ts";
import { services, checks } from "../catalog/tables.ts";
import type { Scope } from "../store/scope.ts";
import { storedTables } from "../stored-tables.ts";
import { anyTable, type QuotaResource } from "../store/table.ts";

type Amounts = Readonly<Record<QuotaResource, number>>;

const units: Readonly<Record<QuotaResource, { readonly one: string; readonly many: string }>> = {
  Keys: { one: "key", many: "keys" },
  Bytes: { one: "byte of keys and values", many: "bytes of keys and values" },
  Instances: { one: "service instance", many: "service instances" },
  Checks: { one: "check", many: "checks" },
  Sessions: { one: "session", many: "sessions" },
};

export const quotaResources = Object.keys(units) as readonly QuotaResource[];

const counted = [anyTable(services), anyTable(checks), ...storedTables].filter(
  ({ spec }) => spec.quota !== undefined,
);

const shares = quotaResources.flatMap((resource) =>
  counted.filter(({ spec }) => spec.quota?.[resource] !== undefined).map((table) => ({ resource, table })),
);

/** O(1). */
export function usageOf(scope: Scope): Amounts {
  const usage = { Keys: 0, Bytes: 0, Instances: 0, Checks: 0, Sessions: 0 };
  for (const { resource, table } of shares) usage[resource] += table.usage(scope, resource);
  return usage;
}

/** Returns the query index of `usageOf`. */
export function usageIndex(scope: Scope): number {
  return scope.maxIndex(...counted.map(({ index }) => index));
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
    `${codes.quotaExceeded.text}: "${scope.namespace}" may have ${quota[over]} ${units[over][quota[over] === 1 ? "one" : "many"]}, and this write needs ${after[over]}`
  );
}
