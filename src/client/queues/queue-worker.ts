/** Runs the worker of `queue run` and of `queue.work`: performs the effects of `worker-machine.ts`. */
import { pause } from "../../lib/async/pause.ts";
import { renderGoDurationMs } from "../../lib/go/duration.ts";
import { limitTransport } from "../http/limited-transport.ts";
import { RequestTimeout } from "../http/request-timeout.ts";
import { responseMs } from "../locks/lock-sessions.ts";
import type { LockOptions, OutagePolicy } from "../locks/shared-lock.ts";
import { unlessItFails } from "../sessions/session.ts";
import { claimEndedReason, findEndedClaims, type ClaimedItem } from "./item-requests.ts";
import { OutageTracker } from "./outage-tracker.ts";
import { configureQueue, type QueueChange } from "./queues.ts";
import { RunningJob, type Job } from "./running-job.ts";
import { SharedAdvances } from "./shared-advances.ts";
import {
  patienceMs,
  WorkerMachine,
  type JobEnd,
  type Report,
  type WorkerEffect,
  type WorkerEvent,
} from "./worker-machine.ts";
import { WorkerSlot, type SlotOptions } from "./worker-slot.ts";
import { isTransientError } from "../http/problem.ts";
import { retry, type RetryPolicy } from "../../lib/async/retry.ts";

export interface WorkerOptions {
  readonly prefix: string;
  readonly concurrency: number;
  /** Handles one item, and delays it after a failure only by the queue's settings. */
  readonly isOnce?: boolean;
  /** Stored in the queue's settings before the first claim. */
  readonly settings?: QueueChange;
  /** `outages` is notified once of each cause of an outage. After `tryMs` without a job, the worker stops. */
  readonly lock: LockOptions & { readonly outages: OutagePolicy };
  /** Time limit of a job. */
  readonly jobMs?: number | undefined;
  /** Time after a time limit or a halt at which a job that still runs is reported. By default, the worker waits. */
  readonly graceMs?: number;
  /** Ends the claiming. An item whose claim is under way is still handled. */
  readonly stop: AbortSignal;
  /** Also aborts the jobs, and gives their items back. */
  readonly halt: AbortSignal;
  /** Must not reject. */
  handle(job: Job): Promise<JobEnd>;
  /** Called if a claim ended, or may have, before the servers had the job's result. */
  onLost(item: ClaimedItem): void;
}

export interface WorkerSummary {
  /** Results that the worker gave up reporting. */
  readonly unreportedCount: number;
  /** Set if the worker stopped for lack of jobs, and its last claim failed with this error. */
  readonly idleOutage: Error | undefined;
}

/** Connections for all requests but the one claim that waits. */
const shortRequestsMax = 8;
/** Time between two checks of the running jobs' claims. */
const checkMs = 1_000;

/** Resolves after a stop, when all jobs are reported. After a permanent error, stops likewise and rejects with it. */
export async function runWorker(options: WorkerOptions): Promise<WorkerSummary> {
  await storeSettings(options);
  if (options.stop.aborted || options.halt.aborted) return { unreportedCount: 0, idleOutage: undefined };
  return new Worker(options).run();
}

async function storeSettings({ prefix, settings = {}, lock, stop }: WorkerOptions): Promise<void> {
  if (stop.aborted || Object.values(settings).every((value) => value === undefined)) return;
  const outage = new OutageTracker();
  const policy: RetryPolicy = {
    clock: lock.clock,
    signal: stop,
    isRetryable: isTransientError,
    retryMs: (count) => lock.outages.retryMs(count),
    onRetry: (error) => {
      if (isTransientError(error) && outage.recordFailure(0, error)) lock.outages.onRetry?.(error);
    },
  };
  try {
    await retry(policy, async () => {
      using timeout = new RequestTimeout(lock.clock, stop, responseMs);
      await configureQueue(lock.client, prefix, { ...settings, signal: timeout.signal });
    });
  } catch (error) {
    // Only a stop ends the retries of a transient error.
    if (!isTransientError(error)) throw error;
  }
}

class Worker {
  readonly #options: WorkerOptions;
  readonly #slotOptions: SlotOptions;
  readonly #machine: WorkerMachine;
  readonly #slots = new Map<number, WorkerSlot>();
  readonly #jobs = new Map<number, RunningJob>();
  readonly #claims = new Set<AbortController>();
  readonly #closing = new Set<Promise<void>>();
  readonly #finished = new AbortController();
  readonly #outage = new OutageTracker();
  readonly #events: WorkerEvent[] = [];
  /** Aborts the requests of a halting worker that get no response. */
  readonly #cutOff: RequestTimeout;
  #idleTimer: Disposable | undefined;
  #isIdle = false;
  #claimOutage: Error | undefined;
  #unreportedCount = 0;
  #failure: { readonly error: unknown } | undefined;

  constructor(options: WorkerOptions) {
    const { prefix, lock, concurrency, isOnce = false } = options;
    this.#options = options;
    this.#machine = new WorkerMachine(concurrency, isOnce ? 1 : Infinity);
    this.#cutOff = new RequestTimeout(lock.clock, new AbortController().signal);
    const client = lock.client.through((transport) =>
      limitTransport(transport, shortRequestsMax, this.#cutOff.signal),
    );
    this.#slotOptions = {
      prefix,
      lock: { ...lock, client },
      advances: new SharedAdvances({ client, clock: lock.clock }),
      waitingClient: lock.client,
      hasDefaultBackoff: !isOnce,
    };
  }

  async run(): Promise<WorkerSummary> {
    const { signal } = this.#finished;
    for (const kind of ["stop", "halt"] as const) {
      this.#options[kind].addEventListener("abort", () => this.#dispatch({ kind }), { signal });
    }
    this.#dispatch({ kind: "start" });
    await this.#checkClaims();
    this.#idleTimer?.[Symbol.dispose]();
    await Promise.all([...this.#closing, ...[...this.#slots.values()].map((slot) => slot.close())]);
    this.#cutOff.end();
    if (this.#failure !== undefined) throw this.#failure.error;
    return {
      unreportedCount: this.#unreportedCount,
      idleOutage: this.#isIdle ? this.#claimOutage : undefined,
    };
  }

  /** Handles one event at a time, although an effect may call a handler that stops the worker. */
  #dispatch(event: WorkerEvent): void {
    if (this.#events.push(event) > 1) return;
    for (const next of this.#events) {
      for (const effect of this.#machine.handle(next, this.#options.lock.clock.monotonicMs())) {
        this.#perform(effect);
      }
    }
    this.#events.length = 0;
    this.#watchIdleTime();
    // Each event restarts the time, so that many reports to a healthy agent are not cut off.
    if (this.#machine.phase === "halting" && this.#jobs.size === 0) this.#cutOff.renew(patienceMs.halting);
  }

  #perform(effect: WorkerEffect): void {
    switch (effect.kind) {
      case "claim":
        return this.#await(effect.slot, this.#claim(effect));
      case "recover":
        return this.#await(effect.slot, this.#recover(effect.slot));
      case "run":
        return this.#run(effect.slot);
      case "abort":
        return this.#jobs.get(effect.slot)?.abort(effect.cause);
      case "report":
        return this.#await(effect.slot, this.#report(effect));
      case "unconfirmed":
        return this.#giveUp(this.#slot(effect.slot));
      case "cancel-claims":
        return this.#claims.forEach((claim) => claim.abort());
      case "finish":
        return this.#finished.abort();
      default:
        return effect satisfies never;
    }
  }

  /** Dispatches the outcome of a request. */
  #await(slot: number, request: Promise<WorkerEvent>): void {
    const failed = (error: unknown): WorkerEvent => {
      if (!isTransientError(error)) this.#failure ??= { error };
      else if (this.#machine.phase === "working" && this.#outage.recordFailure(slot, error)) {
        this.#options.lock.outages.onRetry?.(error);
      }
      return { kind: isTransientError(error) ? "outage" : "refused", slot };
    };
    void request.catch(failed).then((event) => {
      if (event.kind !== "outage") this.#outage.recordSuccess(slot);
      this.#dispatch(event);
    });
  }

  async #claim({
    slot: at,
    waits,
    failures,
  }: Extract<WorkerEffect, { kind: "claim" }>): Promise<WorkerEvent> {
    const { clock, outages } = this.#options.lock;
    const [slot, cancel] = [this.#slot(at), new AbortController()];
    const delayMs = failures > 0 ? outages.retryMs(failures - 1) : slot.pauseMs;
    slot.pauseMs = 0;
    this.#claims.add(cancel);
    try {
      if (delayMs > 0) await pause(clock, delayMs, cancel.signal);
      if (cancel.signal.aborted) return { kind: "outage", slot: at };
      return await this.#sendClaim(at, waits, cancel.signal);
    } finally {
      this.#claims.delete(cancel);
    }
  }

  async #recover(slot: number): Promise<WorkerEvent> {
    if (!this.#slot(slot).isPending) return { kind: "empty", slot };
    return this.#sendClaim(slot, false, new AbortController().signal);
  }

  async #sendClaim(slot: number, waits: boolean, cancel: AbortSignal): Promise<WorkerEvent> {
    try {
      const isClaimed = await this.#slot(slot).claim(waits, cancel);
      this.#claimOutage = undefined;
      return { kind: isClaimed ? "claimed" : "empty", slot };
    } catch (error) {
      if (isTransientError(error) && !cancel.aborted) this.#claimOutage = error;
      throw error;
    }
  }

  #run(slot: number): void {
    const { lock, jobMs, graceMs } = this.#options;
    const job = new RunningJob(this.#slot(slot), {
      clock: lock.clock,
      jobMs,
      graceMs,
      onAbortWanted: (kind) => this.#dispatch({ kind, slot }),
      onEnd: (end) => {
        this.#jobs.delete(slot);
        this.#dispatch({ kind: "ended", slot, end });
      },
    });
    this.#jobs.set(slot, job);
    // Outside the dispatch, so that the handler sees an abort as soon as it asks.
    queueMicrotask(() => void this.#options.handle(job).then((end) => job.end(end)));
  }

  async #report({ slot, report, failures }: Extract<WorkerEffect, { kind: "report" }>): Promise<WorkerEvent> {
    const { clock, outages } = this.#options.lock;
    if (failures > 0) await pause(clock, outages.retryMs(failures - 1));
    else this.#unreportedCount += 1;
    const outcome =
      report.kind === "advance"
        ? await this.#slot(slot).advance()
        : { isAccepted: await this.#sendReport(this.#slot(slot), report) };
    this.#unreportedCount -= 1;
    return { kind: "reported", slot, ...outcome };
  }

  async #sendReport(slot: WorkerSlot, report: Report): Promise<boolean> {
    if (report.kind === "ack") return slot.acknowledge();
    if (report.kind === "give-back") return slot.giveBack();
    if (report.kind === "fail") return slot.fail(report.reason);
    // The end of the session is the report of a stall.
    return report.kind === "overdue" && slot.fail(overdueReason(this.#options.jobMs ?? 0));
  }

  /** Ends the session, which may still hold the item. The slot's next claim opens another. */
  #giveUp(slot: WorkerSlot): void {
    const closing = slot.close().finally(() => this.#closing.delete(closing));
    this.#closing.add(closing);
    this.#options.onLost(slot.item);
  }

  /** Asks the servers about the claims of all jobs at once, until the worker has finished. */
  async #checkClaims(): Promise<void> {
    const { client, clock } = this.#slotOptions.lock;
    for (const { signal } = this.#finished; ;) {
      await pause(clock, checkMs, signal);
      if (signal.aborted) return;
      const jobs = [...this.#jobs.values()].filter((job) => !job.signal.aborted);
      using timeout = new RequestTimeout(clock, signal, responseMs);
      const items = jobs.map(({ item }) => item);
      const ended = await unlessItFails(findEndedClaims(client, items, timeout.signal));
      for (const job of jobs) if (ended?.has(job.item) === true) job.lose(claimEndedReason);
    }
  }

  #watchIdleTime(): void {
    const { clock, tryMs } = this.#options.lock;
    if (tryMs !== undefined && this.#machine.jobCount === 0 && this.#machine.phase === "working") {
      this.#idleTimer ??= clock.after(tryMs, () => {
        this.#isIdle = true;
        this.#dispatch({ kind: "stop" });
      });
      return;
    }
    this.#idleTimer?.[Symbol.dispose]();
    this.#idleTimer = undefined;
  }

  #slot(at: number): WorkerSlot {
    return this.#slots.getOrInsertComputed(at, () => new WorkerSlot(this.#slotOptions));
  }
}

export function overdueReason(jobMs: number): string {
  return `the job exceeded its time limit of ${renderGoDurationMs(jobMs)}`;
}
