/** Suppresses spurious wake-ups of blocking queries on tables with a single index. */
import { isSameValue } from "../lib/collections/same-value.ts";
import type { ReadResult, SlicedRead } from "./blocking.ts";
import type { Scope } from "../state/store/scope.ts";
import { asSliced, stepsPerYield, type MaybeSliced, type SlicedWork } from "../lib/async/sliced-work.ts";

export interface Stability<T> {
  /** Lists the parts of a value whose change ends a blocking query. */
  readonly statesOf: (value: T) => MaybeSliced<readonly unknown[]>;
  /** Tests if a run keeps the index of an equal one. Default: each does. */
  readonly applies?: (scope: Scope, value: T) => boolean;
}

/** Keeps the index of a read while its states are equal, so that changes to other rows do not end a blocking query. */
export function withStableIndex<T>(read: SlicedRead<T>, { statesOf, applies }: Stability<T>): SlicedRead<T> {
  let last: ReadResult<T> | undefined;
  function* isSame(one: T, other: T): SlicedWork<boolean> {
    const before = yield* asSliced(statesOf(one));
    const after = yield* asSliced(statesOf(other));
    if (before.length !== after.length) return false;
    for (const [at, state] of before.entries()) {
      if (!isSameValue(state, after[at])) return false;
      if ((at + 1) % stepsPerYield === 0) yield;
    }
    return true;
  }
  return function* (scope) {
    const found = yield* asSliced(read(scope));
    const earlier = applies?.(scope, found.value) === false ? undefined : last;
    const isStable =
      earlier !== undefined && found.index >= earlier.index && (yield* isSame(earlier.value, found.value));
    last = isStable ? { index: earlier.index, value: found.value } : found;
    return last;
  };
}
