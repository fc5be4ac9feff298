/** Applies ACLs, then the request's filter, to the lists that servers and agents return. */
import type { Authorizer } from "./authorizer.ts";
import { collectSliced, stepsPerYield, type SlicedWork } from "../lib/async/sliced-work.ts";

export type MayRead<T> = (authorizer: Authorizer, row: T) => boolean;

/** A caller's filter; `undefined` passes every row. Filters with the same `text` are interchangeable. */
export type RowFilter<T> =
  | (((row: T) => boolean) & { readonly isCostly?: boolean; readonly text?: string })
  | undefined;

/** Returns `test`, which calls `filter`, as a filter of the same cost. */
export function derivedFilter<T>(filter: RowFilter<never>, test: (row: T) => boolean): RowFilter<T> {
  return Object.assign(test, { isCostly: filter?.isCostly === true });
}

/** Applies a filter in slices. A costly one takes a step for each row, and even the first waits for a turn. */
export function* filterRows<T>(rows: readonly T[], filter: RowFilter<T>): SlicedWork<readonly T[]> {
  if (filter === undefined) return rows;
  if (filter.isCostly === true && rows.length > 0) yield;

  const rowsPerYield = filter.isCostly === true ? 1 : stepsPerYield;
  return yield* collectSliced(rows, (row) => (filter(row) ? row : undefined), rowsPerYield);
}
