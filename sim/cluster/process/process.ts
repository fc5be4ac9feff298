/** One lifetime of a simulated agent's process: its clock, its thread and its HTTP port. */
import type { App } from "../../../src/http/app.ts";
import { assert } from "../../../src/lib/assert.ts";
import type { Clock } from "../../../src/lib/clock.ts";
import { Scheduler as WorkScheduler } from "../../../src/lib/scheduling/scheduler.ts";
import type { AgentCore } from "../../../src/main/agent-core.ts";
import type { AgentProcess } from "../../../src/main/agent-process.ts";
import type { Listener } from "../../../src/runtime/http/listener.ts";
import type { StateStore } from "../../../src/state/store/store.ts";
import type { Endpoint } from "../link.ts";
import type { RepeatedReads } from "../repeated-reads.ts";
import type { ClockOptions, Scheduler } from "../scheduler.ts";

export class SimProcess implements Endpoint {
  readonly address: string;
  readonly clock: Clock;
  readonly slicer: WorkScheduler;
  /** Each resets an open HTTP connection. */
  readonly connections = new Set<() => void>();
  readonly #scheduler: Scheduler;
  readonly #inputs: (() => void)[] = [];
  isOver = false;
  stalledUntilMs = 0;
  busyUntilMs = 0;
  /** Set while the agent listens. */
  app: App | undefined;
  agent: AgentProcess | undefined;
  core: AgentCore | undefined;
  store: StateStore | undefined;
  reads: RepeatedReads | undefined;

  constructor(scheduler: Scheduler, address: string, clock: ClockOptions) {
    this.#scheduler = scheduler;
    this.address = address;
    this.clock = scheduler.clockOf(this, clock);
    assert(this.clock.slicer instanceof WorkScheduler, "a process has a scheduler");
    this.slicer = this.clock.slicer;
  }

  spend(ms: number): void {
    this.busyUntilMs = Math.max(this.busyUntilMs, this.#scheduler.nowMs) + ms;
  }

  listen(app: App): Listener {
    this.app = app;
    return { port: 8500, configure: () => undefined, close: () => Promise.resolve(this.#closePort()) };
  }

  /** Runs inputs in order. One poll takes all that arrived during a pause, possibly before the overdue timers. */
  deliver(input: () => void): void {
    if (this.#inputs.push(input) > 1) return;
    this.#scheduler.after(0, this, () => {
      for (const run of this.#inputs.splice(0)) this.#scheduler.runNow(run);
    });
  }

  end(): void {
    this.isOver = true;
    this.#closePort();
  }

  #closePort(): void {
    this.app = undefined;
    for (const reset of this.connections) reset();
  }
}
