/** An event loop whose time is the number of steps that its work has taken. It records the longest turn. */
import { drainMicrotasks } from "bun:jsc";
import { monotonicMs, wallMs, type Clock } from "../../src/lib/clock.ts";
import { withSlicer } from "../../src/lib/scheduling/scheduler.ts";

/** Makes a slice some hundred rows long, so that small tables need many. */
const stepsPerMs = 200;
const epochMs = 1_750_000_000_000;
/** Timers that are due this soon belong to the work in progress, so the loop skips to them. */
const soonMs = 20;
const stepsPerSample = 499;
const samplesMax = 100;
/** In CPU time, which a busy host does not stretch. An idle loop polls, so it uses that up too. */
const hangMs = 120_000;

function cpuMs(): number {
  const { user, system } = process.cpuUsage();
  return (user + system) / 1000;
}

export interface Turn {
  readonly steps: number;
  /** The most frequent stacks, for the message of a failure. */
  readonly stacks: readonly string[];
}

interface Timer {
  readonly atMs: number;
  run: (() => void) | undefined;
}

export class StepLoop {
  wallOffsetMs = 0;
  readonly clock: Clock = withSlicer({
    monotonicMs: () => monotonicMs(this.#nowMs()),
    wallMs: () => wallMs(epochMs + Math.floor(this.#nowMs()) + this.wallOffsetMs),
    after: (delayMs, run) => this.#uncounted(() => this.#schedule(delayMs, run)),
  });
  #steps = 0;
  #skippedMs = 0;
  #isCounting = false;
  #passCount = 0;
  /** The next one last. */
  readonly #timers: Timer[] = [];
  #turn = { startSteps: 0, samples: [] as Error[] };
  #longest = { steps: 0, samples: [] as Error[] };

  readonly count = (steps: number): void => {
    if (!this.#isCounting) return;
    const before = this.#steps;
    this.#steps += steps;
    const { samples, startSteps } = this.#turn;
    const isSampled =
      Math.floor((before - startSteps) / stepsPerSample) !==
      Math.floor((this.#steps - startSteps) / stepsPerSample);
    if (isSampled && samples.length < samplesMax) samples[samples.length] = new Error();
  };

  /** Runs the loop until the work and what it has started are done. Returns the longest turn. */
  async measure(work: () => Promise<unknown>): Promise<Turn> {
    this.#longest = { steps: 0, samples: [] };
    this.#turn = { startSteps: this.#steps, samples: [] };
    this.#isCounting = true;
    await this.run(work);
    this.#isCounting = false;
    return { steps: this.#longest.steps, stacks: frequentStacks(this.#longest.samples) };
  }

  /** Like `measure`, but the steps take no time. */
  async run<T>(work: () => Promise<T>): Promise<T> {
    const deadlineMs = cpuMs() + hangMs;
    const state = { isDone: false };
    const result = work();
    result.then(
      () => (state.isDone = true),
      () => (state.isDone = true),
    );
    for (let hasFired = false, turns = 0; ;) {
      // Only an idle loop waits for real work, such as compression.
      if (hasFired) drainMicrotasks();
      else await new Promise((resolve) => void setImmediate(resolve));
      this.#endTurn();
      hasFired = this.#fireWithin(state.isDone ? 0 : this.#passCount > 0 ? Infinity : soonMs);
      if (state.isDone && !hasFired) return result;
      if ((turns += 1) % 1024 === 0 && cpuMs() > deadlineMs) throw new Error("the work does not end");
    }
  }

  /** Resolves after `ms`, and skips the idle time until then. Call it within `run` or `measure`. */
  pass(ms: number): Promise<void> {
    this.#passCount += 1;
    return new Promise((resolve) => {
      this.clock.after(ms, () => {
        this.#passCount -= 1;
        resolve();
      });
    });
  }

  #nowMs(): number {
    return this.#skippedMs + this.#steps / stepsPerMs;
  }

  #schedule(delayMs: number, run: () => void): Disposable {
    const timer: Timer = { atMs: this.#nowMs() + Math.max(0, delayMs), run };
    this.#timers.splice(this.#timers.findLastIndex(({ atMs }) => atMs > timer.atMs) + 1, 0, timer);
    return { [Symbol.dispose]: () => (timer.run = undefined) };
  }

  #fireWithin(ms: number): boolean {
    const timers = this.#timers;
    while (timers.length > 0 && timers.at(-1)?.run === undefined) timers.pop();
    const next = timers.at(-1);
    if (next === undefined || next.atMs > this.#nowMs() + ms) return false;
    timers.pop();
    this.#skippedMs += Math.max(0, next.atMs - this.#nowMs());
    next.run?.();
    return true;
  }

  #endTurn(): void {
    const { startSteps, samples } = this.#turn;
    const steps = this.#steps - startSteps;
    if (steps > this.#longest.steps) this.#longest = { steps, samples };
    this.#turn = { startSteps: this.#steps, samples: [] };
  }

  #uncounted<T>(run: () => T): T {
    const wasCounting = this.#isCounting;
    this.#isCounting = false;
    const result = run();
    this.#isCounting = wasCounting;
    return result;
  }
}

function frequentStacks(samples: readonly Error[]): readonly string[] {
  const counts = new Map<string, number>();
  for (const { stack = "" } of samples) {
    const frames = [
      ...stack.matchAll(
        /\/src\/((?!lib\/|state\/store\/(?:table|scope)|wire\/(?:msgpack|schema))[\w/.-]+:\d+)/gu,
      ),
    ];
    const text = frames
      .slice(0, 4)
      .map((frame) => frame[1])
      .join(" < ");
    counts.set(text, (counts.get(text) ?? 0) + 1);
  }
  return [...counts]
    .sort((a, b) => b[1] - a[1])
    .slice(0, 3)
    .map(([text, count]) => `${count}× ${text}`);
}
