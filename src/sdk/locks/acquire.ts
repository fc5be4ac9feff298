/** Waits for a lock of any kind, and gives it the library's signals, errors and timeouts. */
import { RequestTimeout } from "../../client/http/request-timeout.ts";
import {
  LockError,
  type LockOptions as SharedOptions,
  type OutagePolicy,
  type SharedLock,
} from "../../client/locks/shared-lock.ts";
import { pause } from "../../lib/async/pause.ts";
import { renderGoDurationMs } from "../../lib/go/duration.ts";
import { ConsulError } from "../errors.ts";
import type { Exchange } from "../exchange.ts";
import { consulErrorOf, toConsulError, type Call } from "../failures.ts";
import type { LockOptions, SemaphoreSlot } from "../held.ts";
import type { Lifetime } from "../lifetime.ts";
import { backgroundClock, callerSignal, clock, notify } from "../runtime.ts";

export interface Wanted {
  /** Begins error messages, such as `the lock jobs/a`. */
  readonly name: string;
  /** Set if the client runs the holder's code, and releases the lock when that returns. */
  readonly isScoped?: boolean;
  open(options: SharedOptions): SharedLock;
  explainTimeout(): string | Promise<string>;
}

/** Time beyond `waitMs` for the agent to respond, so that `waitMs: 0` makes one full attempt. */
const responseGraceMs = 10_000;
/** Time for a cancelled acquisition to destroy its session before the call rejects. */
const cleanupGraceMs = 500;
const releaseMs = 15_000;

/** Rejects with `TIMEOUT` when `waitMs` elapses. */
export async function acquire(
  exchange: Exchange,
  wanted: Wanted,
  options: LockOptions,
): Promise<SemaphoreSlot> {
  const { waitMs = 0 } = options;
  const { lifetime } = exchange;
  using scope = lifetime.scope({ stage: "work" }, options);
  const { signal } = scope;
  const call = exchange.call(wanted.name, options);
  signal.throwIfAborted();
  try {
    const lock = wanted.open(sharedOptions(exchange, call, options));
    const lost = await acquireInTime(lock, lifetime, { ...options, signal });
    if (lost !== undefined) return slotOf(lock, lost, { call, lifetime, isScoped: wanted.isScoped === true });
  } catch (error) {
    throw toConsulError(error, call);
  }
  signal.throwIfAborted();
  const message = `${call.name}: not acquired within ${waitMs} ms: ${await wanted.explainTimeout()}`;
  throw new ConsulError(message, { code: "TIMEOUT", retryable: true });
}

/**
 * Calls `check` before each read of the signal's state. After the process was paused or its event loop was blocked,
 * the holder's code may run before the overdue timer that aborts the signal.
 */
export function checkedOnRead(signal: AbortSignal, check: () => void): AbortSignal {
  const isAborted = (): boolean => {
    check();
    return Reflect.get(Object.getPrototypeOf(signal) as AbortSignal, "aborted", signal);
  };
  const throwIfAborted = (): void => {
    if (isAborted()) throw signal.reason;
  };
  return Object.defineProperties(signal, {
    aborted: { get: isAborted },
    throwIfAborted: { value: throwIfAborted },
  });
}

export function lostError({ name }: Call, cause: Error): ConsulError {
  return new ConsulError(`${name} was lost: ${cause.message}`, { code: "LOCK_LOST", retryable: true, cause });
}

/** Returns a signal that follows `lost`, with `LOCK_LOST` as the reason of a loss. */
function holderSignal(lock: Pick<SharedLock, "checkDeadline">, lost: AbortSignal, call: Call): AbortSignal {
  const ended = new AbortController();
  const end = (): void => {
    const cause: unknown = lost.reason;
    ended.abort(cause instanceof LockError ? lostError(call, cause) : undefined);
  };
  if (lost.aborted) end();
  lost.addEventListener("abort", end);
  return checkedOnRead(ended.signal, () => lock.checkDeadline());
}

function slotOf(
  lock: SharedLock,
  lost: AbortSignal,
  {
    call,
    lifetime,
    isScoped,
  }: { readonly call: Call; readonly lifetime: Lifetime; readonly isScoped: boolean },
): SemaphoreSlot {
  let released: Promise<void> | undefined;
  const release = (): Promise<void> =>
    (released ??= releaseLock(lock, lost, call)
      .catch((error: unknown) => {
        if (!lifetime.isClosed) throw error;
      })
      .finally(() => tracking[Symbol.dispose]()));
  // After a failure, the session expires on its own.
  const end = (): void => void release().catch(() => undefined);

  // Code that still runs under its lock must stay exclusive. `abort` can send nothing, so it only stops the renewals.
  const tracking: Disposable = lifetime.add({
    stage: "cleanup",
    ...(isScoped ? {} : { stop: end }),
    isAwaited: () => released !== undefined,
    abort: end,
  });
  lost.addEventListener("abort", () => {
    if (lost.reason instanceof LockError) tracking[Symbol.dispose]();
  });

  const signal = holderSignal(lock, lost, call);
  return { signal, fencingToken: lock.token, release, [Symbol.asyncDispose]: release };
}

/** Like `lock.acquire`, but also ends if the agent hangs. A lock that is acquired after that is released. */
async function acquireInTime(
  lock: SharedLock,
  lifetime: Lifetime,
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
  const withdrawing = acquiring
    .then((lost) => (lost === undefined ? undefined : lock.release()))
    .catch(() => undefined);
  const tracking = lifetime.add({ stage: "cleanup" });
  void withdrawing.then(() => tracking[Symbol.dispose]());
  return undefined;
}

/** Releases the lock, ignoring errors if it was already lost. */
async function releaseLock(lock: SharedLock, lost: AbortSignal, call: Call): Promise<void> {
  // Keeps the process alive for the caller, even if the lock's clock is detached.
  using _alive = clock.after(Infinity, () => {});
  const wasLost = lost.aborted;
  try {
    await lock.release();
  } catch (error) {
    if (!wasLost) throw toConsulError(error, call);
  }
}

export function sharedOptions(
  exchange: Exchange,
  call: Call,
  options: LockOptions,
): SharedOptions & { readonly outages: OutagePolicy } {
  const { name = "proconsul/client", waitMs, value, ttlMs, lockDelayMs, onError } = options;

  return {
    client: exchange.client({ ...options, idempotencyKey: undefined }),
    clock: exchange.loopClock,
    sessionName: name,
    tryMs: waitMs,
    monitorRetryCount: undefined,
    outages: {
      stopMs: 0,
      releaseMs,
      hasFailover: exchange.agents.hasFailover,
      retryMs: (retry) => exchange.retryMs(retry),
      waitsFromStart: () => exchange.agents.hasResponded,
      backgroundClock,
      onRetry: (error) => notify(onError, consulErrorOf(error, call)),
    },
    ...(value === undefined
      ? {}
      : { value: typeof value === "string" ? new TextEncoder().encode(value) : value }),
    ...(ttlMs === undefined ? {} : { ttl: renderGoDurationMs(ttlMs) }),
    ...(lockDelayMs === undefined ? {} : { lockDelay: renderGoDurationMs(lockDelayMs) }),
  };
}
