/** Suppresses spurious wake-ups of blocking queries on tables with a single index. */
import { isSameValue } from "../lib/collections/same-value.ts";
import type { ReadResult } from "./blocking.ts";
import type { Scope } from "../state/store/scope.ts";

/**
 * Wraps a read so that its index stays fixed while `stateOf` returns an equal value. Changes to other rows then
 * do not end a blocking query.
 */
export function withStableIndex<T>(
  read: (scope: Scope) => ReadResult<T>,
  stateOf: (value: T) => unknown = (value) => value,
): (scope: Scope) => ReadResult<T> {
  let last: ReadResult<T> | undefined;
  return (scope) => {
    const found = read(scope);
    // The first run needs no comparison, and most queries never block.
    if (
      last === undefined ||
      found.index < last.index ||
      !isSameValue(stateOf(last.value), stateOf(found.value))
    )
      last = found;
    return { index: last.index, value: found.value };
  };
}

/** Like `withStableIndex`, once namespaces exist: the mesh has one index for all, but they must not wake each other. */
export function stableAcrossNamespaces<T>(
  read: (scope: Scope) => ReadResult<T>,
  stateOf: (value: T) => unknown = (value) => value,
): (scope: Scope) => ReadResult<T> {
  const stable = withStableIndex(read, stateOf);
  return (scope) => (scope.hasNamespaces ? stable(scope) : read(scope));
}
