import type { HeldLock, LockOptions } from "../held.ts";
import type { CallOptions } from "../options.ts";
import type { TtlOptions } from "../kv/counter-types.ts";

/** Options for `queue.claim`. */
export type ClaimOptions = Omit<LockOptions, "value" | "lockDelayMs">;

/** Options for `queue.push`, and for all items of `queue.pushAll`. */
export interface PushOptions extends TtlOptions {
  /** Keeps the item from workers for this time. */
  readonly delayMs?: number | undefined;
}

/** A work queue with JSON items, each of which is delivered until it is acknowledged or becomes a dead letter. */
export interface Queue<T> {
  /** Appends an item and returns its key. To retry after a failure, pass an `idempotencyKey`. */
  push(value: T, options?: PushOptions): Promise<string>;
  /**
   * Appends all items in order, or none, and returns their keys. They must fit one transaction: by default 128 items,
   * and 512 KiB in Base64. To retry after a failure, pass an `idempotencyKey`.
   */
  pushAll(values: readonly T[], options?: PushOptions): Promise<string[]>;
  /** Waits for the oldest ready item. */
  claim(options?: ClaimOptions): Promise<QueueItem<T>>;
  /**
   * Calls `handler` for each item, through outages, until it is stopped. A failed or invalid item returns after the
   * queue's backoff; without settings, after 1 s, which doubles up to 5 min.
   */
  work(handler: QueueHandler<T>, options?: WorkOptions): QueueWorker;
  /** Counts the items by state. */
  status(options?: CallOptions): Promise<QueueStats>;
  /** Changes the given settings for all workers, and returns all settings. */
  configure(settings: Partial<QueueConfig>, options?: CallOptions): Promise<QueueConfig>;
  /** Deletes the settings. Returns false if there were none. */
  resetSettings(options?: CallOptions): Promise<boolean>;
  /** Lists the items that have failed their last attempt, oldest first. */
  deadLetters(options?: CallOptions): Promise<QueueDeadLetter<T>[]>;
  /** Returns one dead letter, by its key, or all to the queue, with no attempts. Returns their number. */
  retry(target: string | { readonly all: true }, options?: CallOptions): Promise<number>;
  /** Deletes one dead letter, by its key, or all. Returns their number. */
  discard(target: string | { readonly all: true }, options?: CallOptions): Promise<number>;
}

/** One attempt at an item. */
export interface QueueAttempt extends Pick<HeldLock, "fencingToken"> {
  /** The item's key. */
  readonly key: string;
  /**
   * Aborts when the claim ends, or may have. The reason is then a `LOCK_LOST` error. In a worker, it also aborts with a
   * `TIMEOUT` error at the job's time limit, and at the deadline of a stop.
   */
  readonly signal: AbortSignal;
  /** Number of attempts, including this one. */
  readonly attempts: number;
  /** The queue's limit; `undefined` if it has none. */
  readonly maxAttempts: number | undefined;
  /** Cause of the last failed attempt. */
  readonly reason: string | undefined;
}

/**
 * Returning acknowledges the item, unless the handler has taken `signal` and that has aborted. Throwing releases the
 * item, with the error's message and causes as the reason.
 */
export type QueueHandler<T> = (value: T, attempt: QueueAttempt) => unknown;

/** Options for `queue.work`. */
export interface WorkOptions extends Omit<ClaimOptions, "waitMs" | "signal" | "onError"> {
  /** Items to handle at once, each with a session of its own. Defaults to 1. */
  readonly concurrency?: number | undefined;
  /** Stored as the queue's setting, for all workers, before the first claim. */
  readonly maxAttempts?: number | undefined;
  /** Stored like `maxAttempts`. See `QueueConfig.maxStalls`. */
  readonly maxStalls?: number | undefined;
  /** Aborts a handler's signal after this time, and fails its attempt. By default, a job has no time limit. */
  readonly jobTimeoutMs?: number | undefined;
  /** Stops the worker like `stop`. */
  readonly signal?: AbortSignal | undefined;
  /** Called for each failed attempt and lost claim, with the item's key, and once for each cause of an outage. */
  readonly onError?: ((error: Error, key: string | undefined) => void) | undefined;
}

/** A running worker. Disposing stops it. */
export interface QueueWorker extends AsyncDisposable {
  /** Resolves when the worker has stopped. Rejects if a permanent error, such as a denial, has stopped it. */
  readonly done: Promise<void>;
  /** Stops claiming, and returns `done`. That waits for the running handlers, so a handler must not await it. */
  stop(this: void, options?: StopOptions): Promise<void>;
}

/** Options for `QueueWorker.stop`. */
export interface StopOptions {
  /** After this time, aborts the signals of the running handlers. Their items return without using an attempt. */
  readonly timeoutMs?: number | undefined;
}

/** Options for `QueueItem.release`. */
export interface ReleaseOptions {
  /** Lets later items pass for this time. Replaces the queue's backoff. */
  readonly delayMs?: number | undefined;
  /** Cause of the failure. The first 512 bytes are stored. */
  readonly reason?: string | undefined;
}

/** A claimed item. Releasing or disposing it without `ack` is a failed attempt. */
export interface QueueItem<T> extends QueueAttempt, AsyncDisposable {
  /** The parsed item. Reading it throws `INVALID_VALUE` if it is invalid; `ack` then discards it. */
  readonly value: T;
  /** Same as `attempts`. */
  readonly deliveries: number;
  /** Deletes the item. Rejects with `LOCK_LOST` if the claim has ended, so that another worker may get the item. */
  ack(this: void): Promise<void>;
  /**
   * Returns the item to the queue, unless it was acknowledged. Idempotent. If the delay is refused, as with
   * `NOT_SUPPORTED` by an older cluster, it rejects and the claim continues.
   */
  release(this: void, options?: ReleaseOptions): Promise<void>;
}

/** The settings of a queue. */
export interface QueueConfig {
  /** Failed attempts that make an item a dead letter. The default, 0, is no limit. */
  readonly maxAttempts: number;
  /**
   * Claims that may end with their session without using an attempt. One more makes the item a dead letter. The
   * default, 0, counts each as a failed attempt.
   */
  readonly maxStalls: number;
  /** Delay after the first failed attempt. It doubles with each further one. Defaults to 1 s. */
  readonly backoffMs: number;
  /** Limit of the doubling. Defaults to 5 min. */
  readonly maxBackoffMs: number;
}

/** The items of a queue, by state. */
export interface QueueStats {
  /** Items that wait for a worker. */
  readonly ready: number;
  /** Items that a worker has. */
  readonly claimed: number;
  /** Items that wait for the end of a delay or a backoff. */
  readonly delayed: number;
  /** Dead letters. */
  readonly dead: number;
  /** Time since which the oldest ready or claimed item has waited. */
  readonly oldestAt: Date | undefined;
  /** `undefined` if the queue has none. */
  readonly settings: QueueConfig | undefined;
}

/** An item that has failed its last attempt, or has stalled too often. */
export interface QueueDeadLetter<T> {
  /** The item's key. */
  readonly key: string;
  /** The parsed item. Reading it throws `INVALID_VALUE` if it is invalid. Not enumerable. */
  readonly value: T;
  /** The item as it is stored. */
  readonly bytes: Uint8Array;
  /** Number of failed attempts. */
  readonly attempts: number;
  /** Number of claims that stalled. */
  readonly stalls: number;
  /** Cause of the last failed attempt, or the excess of stalls. */
  readonly reason: string;
  /** Time at which it became a dead letter. */
  readonly failedAt: Date | undefined;
  /** End of the item's TTL. */
  readonly expiresAt: Date | undefined;
}
