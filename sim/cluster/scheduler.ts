/**
 * Discrete-event scheduler: the only source of time and ordering in a simulated cluster.
 *
 * The real components are asynchronous, but wait only on injected clocks, networks and disks. Microtasks are drained
 * after each event, so the same seed always gives the same run.
 */
import { drainMicrotasks } from "bun:jsc";
import { monotonicMs, wallMs, type BaseClock, type Clock } from "../../src/lib/clock.ts";
import { Violation } from "../raft/violation.ts";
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
  /** The process computes until then: its clock shows that time already, and its events are deferred. */
  readonly busyUntilMs?: number;
}

export interface ClockOptions {
  /** The clock runs at `rate` / 1,000 times simulated time. */
  readonly rate: number;
  /** Origin of the monotonic time. */
  readonly offsetMs: number;
  /** Read at each use, so that the wall clock can step. */
  readonly wall?: { readonly errorMs: number };
  readonly memoryLimitBytes?: number;
}

interface ScheduledEvent {
  readonly life: ProcessLifetime | undefined;
  /** Unset once the event has run or is cancelled. */
  run: (() => void) | undefined;
}

export class Scheduler {
  readonly #queue = new EventQueue<ScheduledEvent>();
  readonly #stalled = new WeakMap<ProcessLifetime, ScheduledEvent[]>();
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
      if (run === undefined || life?.isOver === true) continue;
      const freeMs = life === undefined ? 0 : Math.max(life.stalledUntilMs, life.busyUntilMs ?? 0);
      if (freeMs > this.#nowMs) {
        this.#queue.add(freeMs, next.event);
        if (life?.stalledUntilMs === freeMs) this.#stalled.get(life)?.push(next.event);
        continue;
      }
      this.#eventCount += 1;
      next.event.run = undefined;
      this.runNow(run);
    }
    this.#nowMs = untilMs;
  }

  /** Pauses a process for `ms` from now. That may shorten a pause, so its deferred events are due again. */
  stall(life: ProcessLifetime & { stalledUntilMs: number }, ms: number): void {
    life.stalledUntilMs = this.#nowMs + ms;
    for (const event of this.#stalled.get(life) ?? []) this.#queue.add(this.#nowMs, event);
    this.#stalled.set(life, []);
  }

  /** Runs a callback and its microtasks, within the current event. */
  runNow(run: () => void): void {
    run();
    drainMicrotasks();
  }

  clockOf(life: ProcessLifetime, o: ClockOptions): Clock {
    const ownMs = (): number => Math.max(this.#nowMs, life.busyUntilMs ?? 0);
    const elapsedMs = (): number => (ownMs() * o.rate) / 1_000;
    const time: BaseClock = {
      monotonicMs: () => monotonicMs(o.offsetMs + elapsedMs()),
      wallMs: () => wallMs(Math.floor(epochMs + elapsedMs() + (o.wall?.errorMs ?? 0))),
      after: (delayMs, fn) => {
        const event: ScheduledEvent = { life, run: fn };
        this.#queue.add(ownMs() + Math.max(0, Math.ceil((delayMs * 1_000) / o.rate)), event);
        return { [Symbol.dispose]: () => void (event.run = undefined) };
      },
    };
    return withSlicer(time, o);
  }
}
