/** Turns results into values for `recordCases` that do not depend on the order of their fields. */
import { ProconsulError } from "../errors.ts";

/** Returns a deep copy of plain data with sorted keys. */
export function withSortedKeys(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(withSortedKeys);
  if (typeof value !== "object" || value === null) return value;
  const entries = Object.entries(value).toSorted(([a], [b]) => (a < b ? -1 : 1));
  return Object.fromEntries(entries.map(([key, item]) => [key, withSortedKeys(item)]));
}

/** Returns `kind` and the result, or the message and code of a `ProconsulError`. */
export function outcomeOf(kind: string, work: () => unknown): readonly [string, unknown] {
  try {
    return [kind, withSortedKeys(work())];
  } catch (error) {
    if (!(error instanceof ProconsulError)) throw error;
    return [error.message, error.code];
  }
}
