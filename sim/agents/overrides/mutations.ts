/** Injected bugs that prove that the model detects failures. */
import { checks } from "../../../src/state/catalog/tables.ts";
import { getOverride, overrides } from "../../../src/state/overrides/table.ts";
import type { StoredOverride } from "../../../src/wire/overrides/structs.ts";
import { patched, type Mutation } from "../scenario.ts";

export const overrideMutations: readonly Mutation[] = [
  {
    name: "the end of a weight restores the owner's first weights instead of the last",
    harm: /weights of/,
    seed: 2,
    patch: () =>
      storing((row, before) => ({
        ...row,
        OwnerWeights: row.OwnerWeights && (before?.OwnerWeights ?? row.OwnerWeights),
      })),
  },
  {
    name: "a drain ends with its instance",
    harm: /drain.* is absent/,
    seed: 2,
    patch: () => storing((row) => (row.IsAbsent ? { ...row, Drain: null } : row)),
  },
  {
    name: "a drain never expires",
    harm: /drain.* but absent/,
    seed: 2,
    patch: () => storing((row) => ({ ...row, Drain: row.Drain && { ...row.Drain, ExpiresAt: 0 } })),
  },
  {
    name: "a sidecar gets no drain check",
    harm: /drain check of \S+\/proxy is absent/,
    seed: 1,
    patch: () =>
      patched(checks, "put", (put) => (scope, index, row) => {
        if (row.Type !== "drain" || row.ServiceID !== "proxy") put.call(checks, scope, index, row);
      }),
  },
];

function storing(
  change: (row: StoredOverride, before: StoredOverride | undefined) => StoredOverride,
): Disposable {
  return patched(
    overrides,
    "put",
    (put) => (scope, index, row) => put.call(overrides, scope, index, change(row, getOverride(scope, row))),
  );
}
