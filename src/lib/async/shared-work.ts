/** Sliced work with several consumers. Each advances it, so one that cannot pause completes it for all. */
import { type MaybeSliced, type SlicedWork, isSliced, startWork } from "./sliced-work.ts";

/** A result, or the shared work that leads to it. */
export type MaybeShared<T> = T | SharedWork<T>;

/** Runs the work up to its first yield, and returns a value that can be stored for several consumers. */
export function shareWork<T>(work: MaybeSliced<T>): MaybeShared<T> {
  const outcome = startWork(work);
  return isSliced(outcome) ? new SharedWork(outcome) : outcome;
}

/** Returns the result, or one consumer's work toward it. */
export function joinWork<T>(shared: MaybeShared<T>): MaybeSliced<T> {
  return shared instanceof SharedWork ? shared.join() : shared;
}

export class SharedWork<T> {
  /** Set once the work is done. */
  now: { readonly value: T } | undefined;
  /** Dropped at its end, since a finished generator keeps its input. */
  #work: SlicedWork<T> | undefined;
  readonly #listeners: ((value: T) => void)[] = [];
  /** Kept for the other consumers. A generator that has thrown would report that it is done. */
  #failure: { readonly error: unknown } | undefined;

  constructor(work: SlicedWork<T>) {
    this.#work = work;
  }

  /** Returns the result, or work that leads to it. All consumers get the same result or error. */
  join(): MaybeSliced<T> {
    return this.now === undefined ? this.remaining() : this.now.value;
  }

  /** Returns work that advances this work to its end. It yields first, so that joining takes no step out of turn. */
  *remaining(): SlicedWork<T> {
    let { now } = this;
    for (; now === undefined; now = this.#step()) yield;
    return now.value;
  }

  /** Calls `use` with the result, at once or when it is complete. Advances nothing. */
  whenComplete(use: (value: T) => void): void {
    if (this.now === undefined) this.#listeners.push(use);
    else use(this.now.value);
  }

  /** Runs the work up to its next yield, unless it is done. Returns `now`. */
  #step(): { readonly value: T } | undefined {
    if (this.#failure !== undefined) throw this.#failure.error;
    if (this.#work === undefined) return this.now;
    try {
      const step = this.#work.next();
      if (step.done !== true) return undefined;
      this.#work = undefined;
      this.now = { value: step.value };
      for (const use of this.#listeners.splice(0)) use(step.value);
      return this.now;
    } catch (error) {
      this.#failure = { error };
      throw error;
    }
  }
}
