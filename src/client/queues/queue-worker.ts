/** The worker loop of `queue run -follow` and of `queue.work`. Each slot has one session, and one item at a time. */
import * as codes from "../../domain/errors/codes.ts";
import { hasCode } from "../../domain/errors/match.ts";
import { attemptBackoffMs, defaultBackoffMs, defaultMaxBackoffMs } from "../../domain/queues.ts";
import { pause } from "../../lib/async/pause.ts";
import { ProconsulError } from "../../lib/errors.ts";
import { problemOf } from "../http/problem.ts";
import { RequestTimeout } from "../http/request-timeout.ts";
import { configureQueue } from "./queues.ts";
import { isOutage } from "../locks/outage.ts";
import { lostReason, QueueClaim, type ClaimedItem } from "./queue-claim.ts";
import { SessionLock } from "../locks/session-lock.ts";
import type { LockOptions, OutagePolicy, SharedLock } from "../locks/shared-lock.ts";

export interface Job {
  readonly item: ClaimedItem;
  /** Aborts when the claim has ended. After a loss, the reason is a `LockError`. */
  readonly lost: AbortSignal;
  readonly lock: Pick<SharedLock, "checkDeadline">;
}

export interface WorkerOptions {
  readonly prefix: string;
  readonly concurrency: number;
  /** Stored as the queue's setting before the first claim. */
  readonly maxAttempts?: number | undefined;
  /** `outages` is notified of each transient failure. */
  readonly lock: LockOptions & { readonly outages: OutagePolicy };
  /** Ends the claiming. A claim that is under way is completed, since abandoning its item would cost an attempt. */
  readonly stop: AbortSignal;
  /** Also abandons the claims that are under way. */
  readonly halt?: AbortSignal;
  /** Resolves with `undefined` to acknowledge the item, or with the reason of the failure. Must not reject. */
  handle(job: Job): Promise<string | undefined>;
  /** Called if a claim ended before its release, or before its acknowledgement was confirmed. */
  onLost(item: ClaimedItem): void;
}

/** Delays of failed items in a queue without settings. */
const defaultBackoff = { firstMs: defaultBackoffMs, maxMs: defaultMaxBackoffMs };
/** Longest pause of a slot in a cluster without delays. */
const pauseMsMax = 5_000;
const configureTimeoutMs = 10_000;

/** Resolves after `stop`, when all items are finished. After a permanent error, stops likewise and rejects with it. */
export async function runWorker(options: WorkerOptions): Promise<void> {
  const { prefix, concurrency, maxAttempts, lock } = options;
  // One signal per slot keeps the number of listeners on each below the runtimes' warning.
  const stops = Array.from({ length: concurrency }, () => new AbortController());
  const stopAll = (): void => stops.forEach((stop) => stop.abort());
  for (let isDone = maxAttempts === undefined, retry = 0; !isDone && !options.stop.aborted; retry += 1) {
    try {
      using timeout = new RequestTimeout(lock.clock, options.stop, configureTimeoutMs);
      await configureQueue(lock.client, prefix, { maxAttempts, signal: timeout.signal });
      isDone = true;
    } catch (error) {
      await backOff(options, error, retry);
    }
  }
  if (options.stop.aborted) return;
  options.stop.addEventListener("abort", stopAll);
  const slots = stops.map(({ signal }) => new Slot({ ...options, stop: signal }).run().finally(stopAll));
  const results = await Promise.allSettled(slots);
  options.stop.removeEventListener("abort", stopAll);
  for (const result of results) if (result.status === "rejected") throw result.reason;
}

/** Reports a transient failure and waits. Rethrows any other. */
async function backOff({ lock, stop }: WorkerOptions, error: unknown, retry: number): Promise<void> {
  // Agents refuse a session's TTL with status 500.
  if (!isOutage(error) || hasCode(error, codes.invalidSessionTtl)) throw error;
  if (!stop.aborted) lock.outages.onRetry?.(error);
  await pause(lock.clock, lock.outages.retryMs(retry), stop);
}

class Slot {
  readonly #options: WorkerOptions;
  readonly #claim: QueueClaim;
  readonly #lock: SessionLock;

  constructor(options: WorkerOptions) {
    this.#options = options;
    this.#claim = new QueueClaim(options.lock, options.prefix);
    this.#lock = new SessionLock(this.#claim, { ...options.lock, keepsSession: true });
  }

  async run(): Promise<void> {
    const { stop, halt = new AbortController().signal } = this.#options;
    try {
      for (let retry = 0; !stop.aborted;) retry = (await this.#step(stop, Infinity, retry)) ? 0 : retry + 1;
      // A repeated claim returns the item that the cancelled one may have got.
      if (this.#claim.isPending && !halt.aborted) await this.#step(halt, 0, 0);
    } finally {
      await this.#lock.close();
    }
  }

  /** Claims and handles at most one item. Returns false after a transient failure. */
  async #step(cancel: AbortSignal, waitMs: number, retry: number): Promise<boolean> {
    try {
      const lost = await this.#lock.acquire(cancel, waitMs);
      if (lost !== undefined) await this.#process(lost);
      return true;
    } catch (error) {
      await backOff(this.#options, error, retry);
      return false;
    }
  }

  async #process(lost: AbortSignal): Promise<void> {
    const lock = this.#lock;
    const { item } = this.#claim;
    let reason: string | undefined;
    try {
      reason = await this.#options.handle({ item, lost, lock });
    } catch (error) {
      await lock.release();
      throw error;
    }
    // A handler that blocked the event loop past the deadline has seen no abort, and so has finished. The servers
    // accept its acknowledgement only if the session still has the item.
    if (lost.aborted) {
      this.#options.onLost(item);
      await this.#claim.fail({ reason: lostReason });
      await lock.release();
    } else if (reason !== undefined) await this.#fail(reason);
    else await this.#acknowledge(item);
  }

  async #acknowledge(item: ClaimedItem): Promise<void> {
    let isConfirmed = false;
    try {
      isConfirmed = await this.#claim.acknowledge(() => this.#lock.release());
    } finally {
      if (!isConfirmed) this.#options.onLost(item);
    }
  }

  async #fail(reason: string): Promise<void> {
    const { Backoff, LockIndex } = this.#claim.item;
    const delayMs = Backoff === "" ? attemptBackoffMs(defaultBackoff, LockIndex) : undefined;
    let pauseMs = 0;
    try {
      await this.#claim.fail({ reason, delayMs });
    } catch (error) {
      if (!(error instanceof ProconsulError) || problemOf(error)?.kind !== "absent") throw error;
      pauseMs = Math.min(delayMs ?? 0, pauseMsMax);
    } finally {
      await this.#lock.release();
    }
    if (pauseMs > 0) await pause(this.#options.lock.clock, pauseMs, this.#options.stop);
  }
}
