/** Locks and semaphores, compatible with the CLI and Consul's Go client, so all exclude each other. */
import type { HttpClient } from "../client/http/http-client.ts";
import { RequestTimeout } from "../client/http/request-timeout.ts";
import { KeyLock } from "../client/locks/key-lock.ts";
import { Semaphore } from "../client/locks/semaphore.ts";
import {
  LockError,
  type LockOptions as SharedOptions,
  type SharedLock,
} from "../client/locks/shared-lock.ts";
import { pause } from "../lib/async/pause.ts";
import { renderGoDurationMs } from "../lib/go/duration.ts";
import { ConsulError } from "./errors.ts";
import type { Exchange } from "./exchange.ts";
import { toConsulError, type Call } from "./failures.ts";
import type { HeldLock, LeadOptions, LockOptions, SemaphoreSlot } from "./held.ts";
import { toKey } from "./keys.ts";
import { describeHolder } from "./lock-holder.ts";
import { callerSignal, clock } from "./runtime.ts";

/** Consecutive monitoring failures tolerated before a lock counts as lost. Same as the CLI's default. */
const monitorRetryCount = 3;
const electionRetryMs = 1_000;
/** Time beyond `waitMs` for the agent to respond, so that `waitMs: 0` makes one full attempt. */
const responseGraceMs = 10_000;
/** Time for a cancelled acquisition to destroy its session before the call rejects. */
const cleanupGraceMs = 500;

export async function acquireLock(exchange: Exchange, name: string, options: LockOptions): Promise<HeldLock> {
  const key = toKey(name);
  const call = exchange.call(`the lock ${key}`);
  try {
    for (;;) {
      const lock = new KeyLock(key, lockOptions(exchange.client(options), options));
      const held = await acquire(lock, call, options);
      if (held === undefined) throw timeoutError(call, options, await describeHolder(exchange, key, options));
      let fencingToken: number | undefined;
      try {
        fencingToken = await lock.fence();
      } finally {
        // Otherwise the session would be renewed forever.
        if (fencingToken === undefined) await held.release();
      }
      if (fencingToken !== undefined) return { ...held, fencingToken, fence: fencingToken };
      // Retry: the lock was lost before its fencing token could be read.
    }
  } catch (error) {
    throw toConsulError(error, call);
  }
}

export async function acquireSlot(
  exchange: Exchange,
  spec: { readonly prefix: string; readonly limit: number },
  options: LockOptions,
): Promise<SemaphoreSlot> {
  const call = exchange.call(`the semaphore ${spec.prefix}`);
  try {
    const slot = await acquire(
      new Semaphore({ ...spec, prefix: toKey(spec.prefix) }, lockOptions(exchange.client(options), options)),
      call,
      options,
    );
    if (slot === undefined) throw timeoutError(call, options, `no free slot of ${spec.limit}`);
    return slot;
  } catch (error) {
    throw toConsulError(error, call);
  }
}

/** Runs `work` and releases the lock. Rejects if the lock was lost meanwhile, since `work` was then not exclusive. */
export async function runLocked<T>(lock: HeldLock, work: (lock: HeldLock) => T | Promise<T>): Promise<T> {
  try {
    const result = await work(lock);
    lock.signal.throwIfAborted();
    return result;
  } finally {
    // If the agent is unreachable, the session expires on its own.
    await lock.release().catch(unlessRetryable);
  }
}

/** Yields one lock per term as leader, until the signal aborts. */
export async function* lead(
  exchange: Exchange,
  key: string,
  options: LeadOptions,
): AsyncGenerator<HeldLock, void, void> {
  const { onError } = options;
  const signal = callerSignal(options);
  const isAborted = (): boolean => signal.aborted;
  const report = (error: unknown): void => {
    const transient = unlessRetryable(error);
    onError?.(transient);
  };
  while (!isAborted()) {
    let term: HeldLock;
    try {
      term = await acquireLock(exchange, key, options);
    } catch (error) {
      if (!isAborted()) report(error);
      await pause(clock, electionRetryMs, signal);
      continue;
    }
    try {
      if (!isAborted()) yield { ...term, signal: AbortSignal.any([term.signal, signal]) };
    } finally {
      await term.release().catch(report);
    }
  }
}

/** Returns a transient error, and throws any other. */
function unlessRetryable(error: unknown): ConsulError {
  if (error instanceof ConsulError && error.retryable) return error;
  throw error;
}

/** Returns `undefined` when `waitMs` elapses. */
async function acquire(
  lock: SharedLock,
  call: Call,
  options: LockOptions,
): Promise<SemaphoreSlot | undefined> {
  const { signal } = options;
  signal?.throwIfAborted();
  const lost = await acquireInTime(lock, options);
  if (lost === undefined) {
    signal?.throwIfAborted();
    return undefined;
  }
  const ended = new AbortController();
  const end = (): void => {
    const cause: unknown = lost.reason;
    if (!(cause instanceof LockError)) return ended.abort();
    const message = `${call.name} was lost: ${cause.message}`;
    ended.abort(new ConsulError(message, { code: "LOCK_LOST", retryable: true, cause }));
  };
  if (lost.aborted) end();
  lost.addEventListener("abort", end);
  let released: Promise<void> | undefined;
  const release = (): Promise<void> => (released ??= releaseLock(lock, lost, call));
  return { signal: ended.signal, release, [Symbol.asyncDispose]: release };
}

/** Like `lock.acquire`, but also ends if the agent hangs. A lock that is acquired after that is released. */
async function acquireInTime(
  lock: SharedLock,
  { signal, waitMs }: LockOptions,
): Promise<AbortSignal | undefined> {
  const limitMs = waitMs === undefined ? undefined : waitMs + responseGraceMs;
  using stop = new RequestTimeout(clock, callerSignal({ signal }), limitMs);
  const acquiring = lock.acquire(stop.signal);
  const settled = new AbortController();
  const abandoned = new Promise<"abandoned">((resolve) => {
    const start = (): void =>
      void pause(clock, cleanupGraceMs, settled.signal).then(() => resolve("abandoned"));
    stop.signal.addEventListener("abort", start);
  });
  const outcome = await Promise.race([acquiring, abandoned]).finally(() => settled.abort());
  if (outcome !== "abandoned") return outcome;
  // After a failure, the session expires on its own.
  acquiring.then((lost) => (lost === undefined ? undefined : lock.release())).catch(() => undefined);
  return undefined;
}

/** Releases the lock, ignoring errors if it was already lost. */
async function releaseLock(lock: SharedLock, lost: AbortSignal, call: Call): Promise<void> {
  const wasLost = lost.aborted;
  try {
    await lock.release();
  } catch (error) {
    if (!wasLost) throw toConsulError(error, call);
  }
}

function timeoutError({ name }: Call, { waitMs = 0 }: LockOptions, reason: string): ConsulError {
  return new ConsulError(`${name}: not acquired within ${waitMs} ms: ${reason}`, {
    code: "TIMEOUT",
    retryable: true,
  });
}

function lockOptions(client: HttpClient, options: LockOptions): SharedOptions {
  const { name = "proconsul/client", waitMs, value, ttlMs, lockDelayMs } = options;
  return {
    client,
    clock,
    sessionName: name,
    tryMs: waitMs,
    monitorRetryCount,
    ...(value === undefined
      ? {}
      : { value: typeof value === "string" ? new TextEncoder().encode(value) : value }),
    ...(ttlMs === undefined ? {} : { ttl: renderGoDurationMs(ttlMs) }),
    ...(lockDelayMs === undefined ? {} : { lockDelay: renderGoDurationMs(lockDelayMs) }),
  };
}
