/**
 * Runs the steps of all long work in slices, with I/O in between: woken queries, joins, renderings, searches, rule
 * compilations and proxy updates. They share one slice, so together they hold the event loop no longer than one does.
 *
 * One change may wake twenty thousand queries. Running them together would cost the server its leadership.
 *
 * The queues begin slices round-robin, and a queue that runs empty leaves the rest of its slice to the others. With one
 * queue, each step of a join would wait behind all those queries, and the ones that await it would resume together.
 */
import { type BaseClock, type Clock, monotonicMs, wallMs } from "../clock.ts";
import type { Slicer, SlicerQueue } from "../scheduling/slicer.ts";
import { isSliced, startWork, type MaybeSliced, type SlicedWork } from "./sliced-work.ts";

/** One query of a large service takes as long as a thousand small ones, so a slice is limited in time. */
export const sliceMs = 4;
/** Limits a slice whose steps await something before they spend their time. */
const sliceStepsMax = 256;
/** Microtasks between two releases. A step that needs more is still charged, only to a later release. */
const headStartCount = 4;

export class TimeSlicer implements Slicer {
  readonly #clock: BaseClock;
  readonly #stepsMax: number;
  /** The steps released since the event loop last ran its timers. */
  #slice: { readonly endMs: number; count: number } | undefined;
  #isReleasing = false;
  /** In order of priority. */
  readonly #queues = new Map<SlicerQueue, Set<() => void>>();

  constructor(clock: BaseClock, { stepsMax = sliceStepsMax } = {}) {
    this.#stepsMax = stepsMax;
    this.#clock = clock;
  }

  run<T>(work: MaybeSliced<T>, queue?: SlicerQueue): T | Promise<T> {
    const started = startWork(work);
    if (!isSliced(started)) return started;
    const step = this.#turn(started);
    return step.done === true ? step.value : this.#finish(started, queue);
  }

  async #finish<T>(work: SlicedWork<T>, queue: SlicerQueue | undefined): Promise<T> {
    for (;;) {
      await this.checkpoint(queue);
      const step = this.#turn(work);
      if (step.done === true) return step.value;
    }
  }

  #turn<T>(work: SlicedWork<T>): IteratorResult<undefined, T> {
    const endMs = this.#clock.monotonicMs() + sliceMs / 2;
    for (;;) {
      const step = work.next();
      if (step.done === true || this.#clock.monotonicMs() >= endMs) return step;
    }
  }

  checkpoint(queue: SlicerQueue = "computations"): Promise<void> {
    const waiting = this.#queues.get(queue) ?? new Set();
    this.#queues.set(queue, waiting);
    const turn = new Promise<void>((resolve) => void waiting.add(resolve));
    if (!this.#isReleasing) void this.#release(false);
    return turn;
  }

  async #release(isInTimer: boolean): Promise<void> {
    const clock = this.#clock;
    this.#isReleasing = true;
    for (const { queue, waiting, proceed } of this.#steps()) {
      const slice = (this.#slice ??= { endMs: clock.monotonicMs() + sliceMs, count: 0 });
      if (slice.count === 0) this.#endSliceAfterIo(queue, waiting, isInTimer);
      if (slice.count >= this.#stepsMax || (slice.count > 0 && clock.monotonicMs() >= slice.endMs)) break;
      slice.count += 1;
      waiting.delete(proceed);
      proceed();
      // Lets the step get ahead, so that the clock shows its cost before many more have started.
      for (let count = 0; count < headStartCount; count += 1) await Promise.resolve();
    }
    this.#isReleasing = false;
  }

  /** Yields the steps queue by queue, including those that arrive meanwhile. The caller removes each one, or stops. */
  *#steps(): Generator<{ queue: SlicerQueue; waiting: Set<() => void>; proceed: () => void }> {
    while (this.#hasSteps())
      for (const [queue, waiting] of this.#queues)
        for (const proceed of waiting) yield { queue, waiting, proceed };
  }

  /**
   * Timers run after I/O callbacks and before the next poll. If such a callback began the slice, the first timer is too
   * early to begin another.
   */
  #endSliceAfterIo(queue: SlicerQueue, waiting: Set<() => void>, hasBegunInTimer: boolean): void {
    this.#clock.after(0, () => {
      if (hasBegunInTimer || !this.#hasSteps()) this.#endSlice(queue, waiting);
      else this.#endSliceAfterIo(queue, waiting, true);
    });
  }

  #hasSteps(): boolean {
    return [...this.#queues.values()].some(({ size }) => size > 0);
  }

  /** Gives the lowest priority to the queue that began the slice. */
  #endSlice(queue: SlicerQueue, waiting: Set<() => void>): void {
    this.#queues.delete(queue);
    this.#queues.set(queue, waiting);
    this.#slice = undefined;
    if (!this.#isReleasing) void this.#release(true);
  }
}

/** Returns the clock with the slicer of its event loop. */
export function withSlicer(clock: BaseClock): Clock {
  return { ...clock, slicer: new TimeSlicer(clock) };
}

/** Returns a slicer for which no time passes, so that work never pauses. */
export function untimedSlicer(): Slicer {
  const never = { [Symbol.dispose]: () => undefined };
  return new TimeSlicer(
    { monotonicMs: () => monotonicMs(0), wallMs: () => wallMs(0), after: () => never },
    { stepsMax: Infinity },
  );
}

/** Rows that take about a millisecond to check or filter. */
export const chunkRows = 512;

/** Calls `map` for each chunk of a list. Those of a long list are steps of the slicer. */
export async function mapChunks<T, U>(
  clock: Clock,
  rows: readonly T[],
  map: (chunk: readonly T[]) => U,
): Promise<U[]> {
  if (rows.length <= chunkRows) return [map(rows)];
  const slicer = clock.slicer;
  const results: U[] = [];
  for (let at = 0; at < rows.length; at += chunkRows) {
    await slicer.checkpoint("queries");
    results.push(map(rows.slice(at, at + chunkRows)));
  }
  return results;
}
