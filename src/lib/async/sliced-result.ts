/**
 * Time-slices long computations so that they do not block the event loop.
 *
 *     first slice (synchronous) ─▶ other events ─▶ next slice ─▶ … ─▶ result
 */
import type { Clock } from "../clock.ts";
import { SharedWork } from "./shared-work.ts";
import { isSliced, startWork, type MaybeSliced, type SlicedWork } from "./sliced-work.ts";

/** Length of one turn of a computation, which is one step of the slicer. */
export const turnMs = 2;

/** Shared work that the slicer advances. */
export class SlicedResult<T> extends SharedWork<T> {
  readonly #clock: Clock;
  #done: Promise<T> | undefined;

  /** Runs the first slice synchronously. */
  constructor(clock: Clock, work: SlicedWork<T>) {
    super(work);
    this.#clock = clock;
    this.#turn();
  }

  /** Resolves with the result. The first call starts the remaining slices. */
  done(): Promise<T> {
    this.#done ??= this.#finish();
    return this.#done;
  }

  /** Returns the result, or a promise of it while it is pending. */
  result(): T | Promise<T> {
    return this.now === undefined ? this.done() : this.now.value;
  }

  /** Maps the result, synchronously if it is available. */
  with<U>(use: (value: T) => U): U | Promise<U> {
    return this.now === undefined ? this.done().then(use) : use(this.now.value);
  }

  async #finish(): Promise<T> {
    const slicer = this.#clock.slicer;
    while (this.now === undefined) {
      await slicer.checkpoint();
      this.#turn();
    }
    return this.now.value;
  }

  #turn(): void {
    const endMs = this.#clock.monotonicMs() + turnMs;
    while (this.step() === undefined) if (this.#clock.monotonicMs() >= endMs) return;
  }
}

/** Runs the work in time slices, the first one synchronously. */
export async function runSliced<T>(clock: Clock, work: SlicedWork<T>): Promise<T> {
  return new SlicedResult(clock, work).done();
}

/** Like `runSliced`, but work that never yields is synchronous and reads no clock. */
export function resultOf<T>(clock: Clock, work: MaybeSliced<T>): T | Promise<T> {
  const started = startWork(work);
  return isSliced(started) ? runSliced(clock, started) : started;
}
