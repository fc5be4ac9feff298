/** Computations that can pause, and their combinators. A `Slicer` runs them in time slices. */

/** A computation that yields between small steps and returns its result. Its input must not change meanwhile. */
export type SlicedWork<T> = Generator<undefined, T, undefined>;

/** A result, or the work that computes it. The short case then costs no generator. */
export type MaybeSliced<T> = T | SlicedWork<T>;

export function isSliced<T>(outcome: MaybeSliced<T>): outcome is SlicedWork<T> {
  return (
    typeof outcome === "object" &&
    outcome !== null &&
    (outcome as { readonly [Symbol.toStringTag]?: string })[Symbol.toStringTag] === "Generator"
  );
}

/** Returns work that ends with the outcome's result. */
export function* asSliced<T>(outcome: MaybeSliced<T>): SlicedWork<T> {
  return isSliced(outcome) ? yield* outcome : outcome;
}

/** Maps a result, synchronously if it is available. */
export function afterWork<T, U>(outcome: MaybeSliced<T>, map: (value: T) => U): MaybeSliced<U> {
  return isSliced(outcome) ? mapResult(outcome, map) : map(outcome);
}

function* mapResult<T, U>(work: SlicedWork<T>, map: (value: T) => U): SlicedWork<U> {
  return map(yield* work);
}

/** Runs the work up to its first yield. Returns its result if it has none, and else the rest of it. */
export function startWork<T>(work: MaybeSliced<T>): MaybeSliced<T> {
  if (!isSliced(work)) return work;
  const step = work.next();
  return step.done === true ? step.value : work;
}

/** Runs the work without a break. */
export function completeWork<T>(work: MaybeSliced<T>): T {
  if (!isSliced(work)) return work;
  for (;;) {
    const step = work.next();
    if (step.done === true) return step.value;
  }
}

/** Calls `requireWanted` whenever the work continues. It throws to abandon the work. */
export function* interruptible<T>(work: SlicedWork<T>, requireWanted: () => void): SlicedWork<T> {
  for (;;) {
    requireWanted();
    const step = work.next();
    if (step.done === true) return step.value;
    yield;
  }
}

/** Abandons the work, and returns `undefined`, if it continues after its owner has ended. */
export function* unlessEnded<T>(work: SlicedWork<T>, hasEnded: () => boolean): SlicedWork<T | undefined> {
  while (!hasEnded()) {
    const step = work.next();
    if (step.done === true) return step.value;
    yield;
  }
  return undefined;
}

/** Items that are computed on demand. `undefined` marks a chance to yield during a long search for the next one. */
export type SlicedItems<T> = Generator<T | undefined, void, undefined>;

/** Number of cheap steps between two chances to yield. */
export const stepsPerYield = 128;
/** Bytes that are rendered or decoded between two chances to yield. */
export const bytesPerYield: number = 128 * 1024;

export function* forEachSliced<T>(
  items: Iterable<T | undefined>,
  visit: (item: T) => void,
): SlicedWork<void> {
  let count = 0;
  for (const item of items) {
    if (item !== undefined) visit(item);
    count += 1;
    if (item === undefined || count % stepsPerYield === 0) yield;
  }
}

/** Returns the results of `pick` that are not `undefined`. */
export function* collectSliced<T, U>(
  items: Iterable<T>,
  pick: (item: T) => U | undefined,
  itemsPerYield = stepsPerYield,
): SlicedWork<U[]> {
  const picked: U[] = [];
  let count = 0;
  for (const item of items) {
    const one = pick(item);
    if (one !== undefined) picked.push(one);
    count += 1;
    if (count % itemsPerYield === 0) yield;
  }
  return picked;
}

/** Maps a list, or the list that other work returns. */
export function* mapSliced<T, U>(
  source: readonly T[] | SlicedWork<readonly T[]>,
  map: (item: T) => U,
): SlicedWork<U[]> {
  const mapped: U[] = [];
  yield* forEachSliced("next" in source ? yield* source : source, (item) => mapped.push(map(item)));
  return mapped;
}

export function* filterSliced<T>(items: Iterable<T>, keeps: (item: T) => boolean): SlicedWork<T[]> {
  const kept: T[] = [];
  yield* forEachSliced(items, (item) => keeps(item) && kept.push(item));
  return kept;
}

export function* flatMapSliced<T, U>(items: Iterable<T>, map: (item: T) => Iterable<U>): SlicedWork<U[]> {
  const mapped: U[] = [];
  let count = 0;
  for (const item of items) {
    for (const one of map(item)) if (mapped.push(one) % stepsPerYield === 0) yield;
    if ((count += 1) % stepsPerYield === 0) yield;
  }
  return mapped;
}

export function* concatSliced<T>(parts: readonly SlicedWork<readonly T[]>[]): SlicedWork<T[]> {
  return ([] as T[]).concat(...(yield* allSliced(parts)));
}

/** Runs the parts in order. */
export function* allSliced<T>(parts: readonly SlicedWork<T>[]): SlicedWork<T[]> {
  const results: T[] = [];
  for (const part of parts) results.push(yield* part);
  return results;
}
