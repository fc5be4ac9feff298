/** Runs reads that may pause as blocking queries. Each records all its dependencies before its first yield. */
import { startWork } from "../lib/async/sliced-work.ts";
import {
  afterWork,
  asSliced,
  isSliced,
  stepsPerYield,
  type MaybeSliced,
  type SlicedWork,
} from "../lib/async/sliced-work.ts";
import { SlicedResult } from "../lib/async/sliced-result.ts";
import type { Clock } from "../lib/clock.ts";
import { isSameValue } from "../lib/collections/same-value.ts";
import type { Scope } from "../state/store/scope.ts";
import type { Read, ReadResult } from "./blocking.ts";

export type SlicedRead<T> = (scope: Scope) => MaybeSliced<ReadResult<T>>;

/** Returns a read for `blockingRead`, which is synchronous if it ends within a slice. */
export function inSlices<T>({ clock }: { readonly clock: Clock }, read: SlicedRead<T>): Read<T> {
  return (scope) => {
    const outcome = startWork(read(scope));
    return isSliced(outcome) ? new SlicedResult(clock, outcome).with((found) => found) : outcome;
  };
}

/** Returns the result of a read with its value, or the work that completes a pending one. */
export function withValue<T, Pending extends T = T>({
  index,
  value,
}: ReadResult<T | SlicedResult<Pending>>): MaybeSliced<ReadResult<T>> {
  if (!(value instanceof SlicedResult)) return { index, value };
  return afterWork(value.join(), (found: Pending) => ({ index, value: found }));
}

export interface Stability<T> {
  /** Lists the parts of a value whose change ends a blocking query. */
  readonly statesOf: (value: T) => MaybeSliced<readonly unknown[]>;
  /** Tests if a run keeps the index of an equal one. Default: each does. */
  readonly applies?: (scope: Scope, value: T) => boolean;
}

/** Like `withStableIndex`, and compares in slices. */
export function withStableRows<T>(read: SlicedRead<T>, { statesOf, applies }: Stability<T>): SlicedRead<T> {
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
