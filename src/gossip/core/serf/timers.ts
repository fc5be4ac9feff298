/** Serf's periodic tasks. Each is rescheduled from the time at which it ran, so a pause causes no burst. */
import type { MonotonicMs } from "../../../lib/clock.ts";
import type { SerfContext } from "./context.ts";

type PeriodicTask = "reap" | "reconnect" | "queueCheck";

export class SerfTimers {
  readonly #context: SerfContext;
  readonly #tasks: Readonly<Record<PeriodicTask, () => void>>;
  readonly #dueMs: Record<PeriodicTask, number>;

  constructor(context: SerfContext, tasks: Readonly<Record<PeriodicTask, () => void>>) {
    this.#context = context;
    this.#tasks = tasks;
    this.#dueMs = {
      reap: this.#after("reap"),
      reconnect: this.#after("reconnect"),
      queueCheck: this.#after("queueCheck"),
    };
  }

  /** Deadline of the next task. */
  get nextMs(): MonotonicMs {
    return Math.min(...Object.values(this.#dueMs)) as MonotonicMs;
  }

  fire(): void {
    for (const task of Object.keys(this.#dueMs) as PeriodicTask[]) {
      if (this.#dueMs[task] > this.#context.nowMs) continue;
      this.#dueMs[task] = this.#after(task);
      this.#tasks[task]();
    }
  }

  #after(task: PeriodicTask): number {
    const { reapIntervalMs, reconnectIntervalMs, queueCheckIntervalMs } = this.#context.options;
    const intervals = {
      reap: reapIntervalMs,
      reconnect: reconnectIntervalMs,
      queueCheck: queueCheckIntervalMs,
    };
    return this.#context.nowMs + intervals[task];
  }
}
