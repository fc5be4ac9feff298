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

/** Applies a filter in slices. A costly one takes a step for each row. */
export function* filterRows<T>(rows: readonly T[], filter: RowFilter<T>): SlicedWork<readonly T[]> {
  if (filter === undefined) return rows;
  const rowsPerYield = filter.isCostly === true ? 1 : stepsPerYield;
  return yield* collectSliced(rows, (row) => (filter(row) ? row : undefined), rowsPerYield);
}

export interface VisibleRows<T> {
  /** The input list itself if there is no filter and nothing is hidden, so that handlers render a shared list once. */
  readonly rows: readonly T[];
  /** ACLs hid at least one row. Independent of the filter. */
  readonly hides: boolean;
}

/**
 * Drops the rows that the caller may not read, then applies its filter. A filter that ran first would reveal the
 * content of hidden rows, through `hides` or through its errors.
 */
export function visibleRows<T>(
  authorizer: Authorizer,
  all: readonly T[],
  { may, filter }: { readonly may: MayRead<T>; readonly filter?: RowFilter<T> },
): VisibleRows<T> {
  const hides = !authorizer.isUnlimited && !all.every((row) => may(authorizer, row));
  const readable = hides ? all.filter((row) => may(authorizer, row)) : all;
  return { rows: filter === undefined ? readable : readable.filter((row) => filter(row)), hides };
}
