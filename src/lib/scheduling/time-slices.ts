/**
 * Gives all long work together one slice per iteration of the event loop. I/O, Raft and gossip run in between.
 *
 * One change may wake twenty thousand queries. Running them together would cost the server its leadership.
 */
import { must } from "../assert.ts";
import type { SlicedWork } from "../async/sliced-work.ts";
import type { BaseClock } from "../clock.ts";
import type { Fifo } from "../collections/fifo.ts";
import { FairQueue } from "./fair-queue.ts";
import type { SlicerQueue } from "./slicer.ts";
import { Stretch } from "./stretch.ts";

/** One query of a large service takes as long as a thousand small ones, so a slice is limited in time. */
export const sliceMs = 4;
const turnMs = 2;
/** A flood of small requests leaves a backlog of long work a third of the time, in slices of up to this length. */
const stretchedMsMax = 20;
/** Microtasks between two releases. A step that needs more is still charged, only to a later release. */
const headStartCount = 4;

export class TimeSlices {
  readonly #clock: BaseClock;
  readonly #stepsMax: number;
  readonly #queue = new FairQueue<() => void>();
  #waitingCount = 0;
  /** The steps released since the event loop last ran its timers. */
  #slice: { readonly endMs: number; count: number } | undefined;
  #isReleasing = false;
  readonly #stretch = new Stretch();
  #releasedAtMs = 0;

  /** `stepsMax` limits a slice whose steps await something before they spend their time. */
  constructor(clock: BaseClock, stepsMax: number) {
    this.#clock = clock;
    this.#stepsMax = stepsMax;
  }

  /** True if new work may have its first turn without queueing. */
  get hasTime(): boolean {
    return this.#slice === undefined || this.#clock.monotonicMs() < this.#slice.endMs;
  }

  /** Advances the work for one turn, within the current slice or a new one. Adds its length to `meter`. */
  runTurn<T>(work: SlicedWork<T>, meter: { spentMs: number }): IteratorResult<undefined, T> {
    const startMs = this.#clock.monotonicMs();
    for (;;) {
      const step = work.next();
      const spentMs = this.#clock.monotonicMs() - startMs;
      if (step.done !== true && spentMs < turnMs) continue;
      meter.spentMs += spentMs;
      if (spentMs > 0) this.#slice ??= this.#beginSlice(startMs, false);
      return step;
    }
  }

  /** Resolves in a turn of the caller, or of the agent itself if that is `undefined`. */
  enqueue(caller: string | undefined, queue: SlicerQueue): Promise<void> {
    const turn = new Promise<void>((resolve) => this.#queue.push(caller, queue, resolve));
    this.#waitingCount += 1;
    if (!this.#isReleasing) void this.#release(false);
    return turn;
  }

  async #release(isInTimer: boolean): Promise<void> {
    this.#isReleasing = true;
    let turn: Fifo<() => void> | undefined;
    for (let turnEndMs = 0, turnEndCount = 0; this.#waitingCount > 0;) {
      const nowMs = this.#clock.monotonicMs();
      const slice = (this.#slice ??= this.#beginSlice(nowMs, isInTimer));
      if (slice.count >= this.#stepsMax || nowMs >= slice.endMs) break;
      if (turn?.first === undefined || nowMs >= turnEndMs || slice.count >= turnEndCount) {
        turn = this.#queue.nextTurn();
        turnEndMs = nowMs + turnMs;
        turnEndCount = slice.count + this.#stepsMax / 2;
      }
      slice.count += 1;
      this.#waitingCount -= 1;
      must(turn?.shift(), "each waiting step is in a queue")();
      // Lets the step get ahead, so that the clock shows its cost before many more have started.
      for (let count = 0; count < headStartCount; count += 1) await Promise.resolve();
      this.#releasedAtMs = this.#clock.monotonicMs();
    }
    this.#isReleasing = false;
  }

  #beginSlice(startMs: number, isInTimer: boolean): { readonly endMs: number; count: number } {
    this.#endSliceAfterIo(isInTimer);
    const othersMs = this.#stretch.after(isInTimer ? startMs - this.#releasedAtMs : 0);
    return { endMs: startMs + Math.min(Math.max(sliceMs, othersMs / 2), stretchedMsMax), count: 0 };
  }

  /**
   * Timers run after I/O callbacks and before the next poll. If such a callback began the slice, the first timer is too
   * early to begin another.
   */
  #endSliceAfterIo(hasBegunInTimer: boolean): void {
    this.#clock.after(0, () => {
      if (!hasBegunInTimer && this.#waitingCount > 0) return this.#endSliceAfterIo(true);
      this.#slice = undefined;
      if (!this.#isReleasing) void this.#release(true);
    });
  }
}
