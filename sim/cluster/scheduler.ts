/**
 * Discrete-event scheduler: the only source of time and ordering in a simulated cluster.
 *
 * The real components are asynchronous, but wait only on injected clocks, networks and disks. Microtasks are drained
 * after each event, so the same seed always gives the same run.
 */
import { drainMicrotasks } from "bun:jsc";
import { monotonicMs, wallMs, type Clock } from "../../src/lib/clock.ts";
import { Violation } from "../raft/checkers.ts";
import { EventQueue } from "../event-queue.ts";
import { withSlicer } from "../../src/lib/scheduling/scheduler.ts";

/** Wall clock time at the start of every run. */
const epochMs = 1_750_000_000_000;

/** Livelock threshold: events within one millisecond. */
const sameMsMax = 200_000;

/** A process lifetime. Its pending events are dropped once it is over. */
export interface ProcessLifetime {
  readonly isOver: boolean;
  /** The process is paused until then; its events are deferred. */
  readonly stalledUntilMs: number;
}

export interface ClockOptions {
  /** The clock runs at `rate` / 1,000 times simulated time. */
  readonly rate: number;
  /** Origin of the monotonic time. */
  readonly offsetMs: number;
  /** Read at each use, so that the wall clock can step. */
  readonly wall?: { readonly errorMs: number };
}

interface ScheduledEvent {
  readonly life: ProcessLifetime | undefined;
  readonly run: () => void;
}

export class Scheduler {
  readonly #queue = new EventQueue<ScheduledEvent>();
  #nowMs = 0;
  #eventCount = 0;

  get nowMs(): number {
    return this.#nowMs;
  }
  get eventCount(): number {
    return this.#eventCount;
  }

  /** Schedules `run`, unless `life` is over by then. Pass `undefined` for events of the simulation itself. */
  after(delayMs: number, life: ProcessLifetime | undefined, run: () => void): void {
    this.#queue.add(this.#nowMs + delayMs, { life, run });
  }

  /** Runs events until `untilMs`. Throws `Violation` on livelock. */
  run(untilMs: number): void {
    let sameMsCount = 0;
    for (let next = this.#queue.take(untilMs); next !== undefined; next = this.#queue.take(untilMs)) {
      sameMsCount = next.atMs === this.#nowMs ? sameMsCount + 1 : 0;
      if (sameMsCount > sameMsMax) throw new Violation(`livelock: ${sameMsMax} events within a millisecond`);
      this.#nowMs = next.atMs;
      const { life, run } = next.event;
      if (life?.isOver === true) continue;
      if (life !== undefined && life.stalledUntilMs > this.#nowMs) {
        this.#queue.add(life.stalledUntilMs, next.event);
        continue;
      }
      this.#eventCount += 1;
      run();
      drainMicrotasks();
    }
    this.#nowMs = untilMs;
  }

  clockOf(life: ProcessLifetime, o: ClockOptions): Clock {
    const elapsedMs = (): number => (this.#nowMs * o.rate) / 1_000;
    return withSlicer({
      monotonicMs: () => monotonicMs(o.offsetMs + elapsedMs()),
      wallMs: () => wallMs(Math.floor(epochMs + elapsedMs() + (o.wall?.errorMs ?? 0))),
      after: (delayMs, fn) => {
        let isCancelled = false;
        this.after(Math.max(0, Math.ceil((delayMs * 1_000) / o.rate)), life, () => {
          if (!isCancelled) fn();
        });
        return { [Symbol.dispose]: () => void (isCancelled = true) };
      },
    });
  }
}
