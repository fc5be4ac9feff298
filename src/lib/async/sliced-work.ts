/**
 * Time-slices long computations so that they do not block the event loop.
 *
 *     first slice (synchronous) ─▶ other events ─▶ next slice ─▶ … ─▶ result
 */
import type { Clock } from "../clock.ts";
import { slicerOf } from "./time-slicer.ts";

/** Length of one turn of a computation, which is one step of the slicer. */
const turnMs = 2;

/** A computation that yields between small steps and returns its result. Its input must not change meanwhile. */
export type SlicedWork<T> = Generator<undefined, T, undefined>;

/** A result, or the work that computes it. The short case then costs no generator. */
export type MaybeSliced<T> = T | SlicedWork<T>;

export function isSliced<T>(outcome: MaybeSliced<T>): outcome is SlicedWork<T> {
  return (
    typeof outcome === "object" &&
    outcome !== null &&
    Reflect.get(outcome, Symbol.toStringTag) === "Generator"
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

/** The result of a time-sliced computation, complete or pending. */
export class SlicedResult<T> {
  /** Set once the work is done. */
  now: { readonly value: T } | undefined;
  readonly #clock: Clock;
  readonly #work: Steps<T>;
  #done: Promise<T> | undefined;
  readonly #listeners: ((value: T) => void)[] = [];

  /** Runs the first slice synchronously. */
  constructor(clock: Clock, work: SlicedWork<T>) {
    this.#clock = clock;
    this.#work = rethrowing(work);
    this.now = turn(clock, this.#work);
  }

  /** Resolves with the result. The first call starts the remaining slices. */
  done(): Promise<T> {
    this.#done ??= this.#finish();
    return this.#done;
  }

  /** Calls `use` with the result, at once or when it is complete. Starts no slice. */
  whenComplete(use: (value: T) => void): void {
    if (this.now === undefined) this.#listeners.push(use);
    else use(this.now.value);
  }

  /** Returns the result, or a promise of it while it is pending. */
  result(): T | Promise<T> {
    return this.now === undefined ? this.done() : this.now.value;
  }

  /** Maps the result, synchronously if it is available. */
  with<U>(use: (value: T) => U): U | Promise<U> {
    return this.now === undefined ? this.done().then(use) : use(this.now.value);
  }

  /** Returns work that advances this result to its end, for other work that needs it. */
  *remaining(): SlicedWork<T> {
    while (this.now === undefined) {
      const step = this.#work.next();
      if (step.done === true) this.#settle({ value: step.value });
      else yield;
    }
    return this.now.value;
  }

  #settle(now: { readonly value: T } | undefined): void {
    this.now = now;
    if (now !== undefined) for (const use of this.#listeners.splice(0)) use(now.value);
  }

  async #finish(): Promise<T> {
    const slicer = slicerOf(this.#clock);
    while (this.now === undefined) {
      await slicer.next("computations");
      this.#settle(this.now ?? turn(this.#clock, this.#work));
    }
    return this.now.value;
  }
}

/** Runs the work in time slices, the first one synchronously. */
export async function runSliced<T>(clock: Clock, work: SlicedWork<T>): Promise<T> {
  return new SlicedResult(clock, work).done();
}

type Steps<T> = Pick<Iterator<undefined, T>, "next">;

/** Repeats the work's error for each consumer. A generator that has thrown would report that it is done. */
function rethrowing<T>(work: SlicedWork<T>): Steps<T> {
  let failure: { readonly error: unknown } | undefined;
  return {
    next: () => {
      if (failure !== undefined) throw failure.error;
      try {
        return work.next();
      } catch (error) {
        failure = { error };
        throw error;
      }
    },
  };
}

function turn<T>(clock: Clock, work: Steps<T>): { readonly value: T } | undefined {
  const endMs = clock.monotonicMs() + turnMs;
  do {
    const step = work.next();
    if (step.done === true) return { value: step.value };
  } while (clock.monotonicMs() < endMs);
  return undefined;
}

/** Items that are computed on demand. `undefined` marks a chance to yield during a long search for the next one. */
export type SlicedItems<T> = Generator<T | undefined, void, undefined>;

/** Number of cheap steps between two chances to yield. */
export const stepsPerYield = 128;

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
