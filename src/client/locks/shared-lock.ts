/**
 * Acquisition, monitoring and release logic shared by locks and semaphores.
 *
 * The keys match Consul's Go client, so its locks and ours exclude each other.
 */
import type { Clock } from "../../lib/clock.ts";
import { ProconsulError } from "../../lib/errors.ts";
import { pause } from "../../lib/async/pause.ts";
import { StatusError, TransportError } from "../http/errors.ts";
import type { HttpClient, ReadOptions } from "../http/http-client.ts";
import type { NewSession } from "./session.ts";

/** A lock or one semaphore slot. Every method rejects with a `ProconsulError`. */
export interface SharedLock {
  /**
   * Waits for the lock. Returns a signal that aborts when the lock is lost, or `undefined` on cancellation or timeout.
   */
  acquire(stop: AbortSignal): Promise<AbortSignal | undefined>;
  release(): Promise<void>;
  /** Deletes the lock's key unless it is in use. */
  destroy(): Promise<"removed" | "in-use">;
}

export interface LockOptions {
  readonly client: HttpClient;
  readonly clock: Clock;
  readonly sessionName: string;
  /** Acquisition timeout; waits forever if absent. */
  readonly tryMs: number | undefined;
  /** Consecutive monitoring failures tolerated before the lock counts as lost. */
  readonly monitorRetryCount: number;
  /** Value of the lock's key; empty if absent. */
  readonly value?: Uint8Array;
  /** Session TTL as a Go duration; 15 s if absent. */
  readonly ttl?: string;
  /** See `NewSession`. */
  readonly lockDelay?: string;
}

/** A lock operation failed. Messages match Consul's. */
export class LockError extends ProconsulError {
  readonly code = "lock";
}

/** Name of the coordination key under a prefix. */
export const lockKeyName = ".lock";
const sessionTtl = "15s";
/** Wait time of one blocking query during acquisition. */
const blockingWaitMs = 15_000;
/** Poll interval during a lock delay, whose end triggers no notification. */
const lockDelayRetryMs = 5_000;
const monitorRetryMs = 1_000;

/** Returns the session settings for a lock. */
export function lockSession(options: LockOptions): NewSession {
  return { name: options.sessionName, ttl: options.ttl ?? sessionTtl, lockDelay: options.lockDelay };
}

/** Joins and cleans a key like Go's `path.Join`. Hand-written because browsers have no `node:path`. */
export function joinKey(prefix: string, name: string): string {
  const parts: string[] = [];
  for (const part of `${prefix}/${name}`.split("/")) {
    if (part === ".." && parts.length > 0 && parts.at(-1) !== "..") parts.pop();
    else if (part !== "" && part !== "." && !(part === ".." && prefix.startsWith("/"))) parts.push(part);
  }
  return (prefix.startsWith("/") ? "/" : "") + parts.join("/");
}

/** Awaits `work`, wrapping a failure in a `LockError` prefixed with `what`. */
export async function wrapLockError<Value>(what: string, work: Promise<Value>): Promise<Value> {
  try {
    return await work;
  } catch (error) {
    if (!(error instanceof ProconsulError)) throw error;
    throw new LockError(`${what}: ${error.message}`, { cause: error });
  }
}

/** Result of one acquisition attempt. */
export type Attempt =
  | { readonly kind: "held" }
  /** Held by another session; block on this index. */
  | { readonly kind: "taken"; readonly index: string }
  /** Not held, but the acquisition failed: a lock delay or a lost race. */
  | { readonly kind: "refused"; readonly retry: "at-once" | "later" };

/** Retries until acquired; false on cancellation or timeout. */
export async function contend(
  options: LockOptions,
  stop: AbortSignal,
  attempt: (reading: ReadOptions) => Promise<Attempt>,
): Promise<boolean> {
  const { clock, tryMs } = options;
  const startMs = clock.monotonicMs();
  const leftMs = (): number =>
    tryMs === undefined ? blockingWaitMs : tryMs - (clock.monotonicMs() - startMs);
  let index = "0";
  for (let isFirst = true; !stop.aborted; isFirst = false) {
    if (!isFirst && tryMs !== undefined && leftMs() <= 0) return false;
    let outcome: Attempt;
    try {
      outcome = await attempt({ index, waitMs: leftMs(), signal: stop });
    } catch (error) {
      if (stop.aborted && error instanceof ProconsulError) return false;
      throw error;
    }
    if (outcome.kind === "held") return true;
    index = outcome.kind === "taken" ? outcome.index : "0";
    if (outcome.kind === "refused" && outcome.retry === "later") {
      await pause(clock, Math.min(lockDelayRetryMs, Math.max(1, leftMs())), stop);
    }
  }
  return false;
}

/** Reads whether the lock is held. `reason` explains why it is not. */
export type HoldCheck = (
  reading: ReadOptions,
) => Promise<{ readonly holds: boolean; readonly index: string; readonly reason: string }>;

/**
 * Resolves with the cause once the lock is no longer held, or the monitoring retries are exhausted. Resolves with
 * `undefined` when `over` aborts.
 */
export async function untilLost(
  options: LockOptions,
  over: AbortSignal,
  holds: HoldCheck,
): Promise<LockError | undefined> {
  let index = "0";
  let retriesLeft = options.monitorRetryCount;
  while (!over.aborted) {
    try {
      const result = await holds({ index, consistent: true, signal: over });
      if (!result.holds) return new LockError(result.reason);
      ({ index } = result);
      retriesLeft = options.monitorRetryCount;
    } catch (error) {
      if (!(error instanceof ProconsulError)) throw error;
      if (over.aborted) break;
      if (retriesLeft === 0 || !isTransientError(error))
        return new LockError(`failed to monitor it: ${error.message}`, { cause: error });
      retriesLeft -= 1;
      // A non-blocking query returns immediately, which resets the retry count.
      index = "0";
      await pause(options.clock, monitorRetryMs, over);
    }
  }
  return undefined;
}

/** A server without a leader returns 500; a restarting agent does not respond. */
function isTransientError(error: ProconsulError): boolean {
  return error instanceof TransportError || (error instanceof StatusError && error.status === 500);
}
