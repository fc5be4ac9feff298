/** Shares the thread and the memory of one process among its callers. See docs/internals/scheduler.md. */
import { monotonicMs, wallMs, type BaseClock, type Clock } from "../clock.ts";
import { Admissions } from "./admissions.ts";
import { ScheduledJob, type Resources } from "./job.ts";
import { MemoryBudget, type BudgetUsage } from "./memory-budget.ts";
import { ScratchBudget } from "./scratch-budget.ts";
import { TimeSlices } from "./time-slices.ts";
import { LoadMonitor } from "../load/load-monitor.ts";

const budgetBytesMax = 128 * 1024 * 1024;
/** Every write waits for the proposals before it, so their part of the budget is small. */
const proposalPart = 1 / 32;
/** Fits three patterns with full DFAs. */
const scratchBytesMax = 32 * 1024 * 1024;

export interface SchedulerOptions {
  readonly memoryLimitBytes?: number;
  /** Steps of one slice. */
  readonly stepsMax?: number;
}

/** As a slicer, it runs the agent's own work. */
export class Scheduler extends ScheduledJob {
  readonly #resources: Resources;

  constructor(clock: BaseClock, { memoryLimitBytes = Infinity, stepsMax = 256 }: SchedulerOptions = {}) {
    const budgetBytes = Math.min(budgetBytesMax, memoryLimitBytes / 16);
    // Apart from the proposals, so that no backlog of other requests delays the writes of keys.
    const requests = new MemoryBudget(clock, budgetBytes * proposalPart);
    const resources = {
      load: new LoadMonitor(clock),
      slices: new TimeSlices(clock, stepsMax),
      transfers: new MemoryBudget(clock, budgetBytes * (1 - proposalPart)),
      proposals: new MemoryBudget(clock, budgetBytes * proposalPart),
      requests,
      admissions: new Admissions(clock, requests),
      scratch: new ScratchBudget(Math.min(scratchBytesMax, budgetBytes)),
    };
    super(resources, "", "");
    this.#resources = resources;
    this.prioritize();
  }

  budgets(): Readonly<Record<"transfers" | "proposals" | "requests", BudgetUsage>> {
    const { transfers, proposals, requests } = this.#resources;
    return { transfers: transfers.usage(), proposals: proposals.usage(), requests: requests.usage() };
  }

  /** The claims that hold memory or wait for it. */
  get claimCount(): number {
    const { transfers, proposals, requests } = this.#resources;
    return transfers.claimCount + proposals.claimCount + requests.claimCount;
  }
}

/** Returns the clock with the scheduler of its event loop. */
export function withSlicer(clock: BaseClock, options?: SchedulerOptions): Clock {
  return { ...clock, slicer: new Scheduler(clock, options) };
}

/** Returns the clock of a component whose long work takes turns like one caller's. */
export function withOwnTurn(clock: Clock, name: string): Clock {
  return {
    ...clock,
    monotonicMs: () => clock.monotonicMs(),
    wallMs: () => clock.wallMs(),
    after: (delayMs, run) => clock.after(delayMs, run),
    slicer: clock.slicer.startJob("", name),
  };
}

/** Returns a slicer for which no time passes, so that work never pauses. */
export function untimedSlicer(): Scheduler {
  const never = { [Symbol.dispose]: () => undefined };
  const clock = { monotonicMs: () => monotonicMs(0), wallMs: () => wallMs(0), after: () => never };
  return new Scheduler(clock, { stepsMax: Infinity });
}
