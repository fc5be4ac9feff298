/** Gives the worker loop the library's values, signals and errors. */
import { RequestTimeout } from "../../client/http/request-timeout.ts";
import type { ClaimedItem } from "../../client/queues/item-requests.ts";
import { overdueReason, runWorker } from "../../client/queues/queue-worker.ts";
import type { Job } from "../../client/queues/running-job.ts";
import type { JobEnd } from "../../client/queues/worker-machine.ts";
import { JobSignal } from "./job-signal.ts";
import { messageOf } from "../../lib/errors.ts";
import type { QueueAttempt, QueueHandler, QueueWorker, WorkOptions } from "./types.ts";
import { ConsulError } from "../errors.ts";
import type { Exchange } from "../exchange.ts";
import { toConsulError, type Call } from "../failures.ts";
import { decodeValue } from "../kv/stored-value.ts";
import type { KvCodec } from "../kv/types.ts";
import { lostError, sharedOptions } from "../locks/acquire.ts";
import { callerSignal, clock, notify } from "../runtime.ts";

const unknownReason = "the handler failed";
/** Time for a handler to end after a time limit or the deadline of a stop. */
const graceMs = 1_000;
const causesMax = 4;

export interface QueueDeps<T> {
  readonly exchange: Exchange;
  readonly prefix: string;
  readonly codec: KvCodec<T>;
}

export function describeAttempt(item: ClaimedItem): Omit<QueueAttempt, "signal"> {
  return {
    key: item.Key,
    fencingToken: item.ModifyIndex,
    attempts: item.LockIndex,
    maxAttempts: item.MaxAttempts || undefined,
    reason: item.Reason || undefined,
  };
}

/** Describes a thrown value with its causes, such as the refused connection behind "fetch failed". */
function reasonOf(thrown: unknown): string {
  let reason = describe(thrown);
  for (let [cause, count] = [causeOf(thrown), 0]; cause !== undefined && count < causesMax; count += 1) {
    const text = describe(cause);
    if (!reason.includes(text)) reason += `: ${text}`;
    cause = causeOf(cause);
  }
  return reason;
}

/** Node reports a host with several addresses as an `AggregateError` without a message. */
function causeOf(thrown: unknown): unknown {
  try {
    const { cause, errors } = Object(thrown) as { readonly cause?: unknown; readonly errors?: unknown };
    return cause ?? (Array.isArray(errors) ? errors[0] : undefined) ?? undefined;
  } catch {
    return undefined;
  }
}

/** Never throws. */
function describe(thrown: unknown): string {
  try {
    const { message } = Object(thrown) as { readonly message?: unknown };
    if (typeof message === "string" && message !== "") return message;
    if (thrown instanceof Error) return String(thrown);
    return (typeof thrown === "object" ? JSON.stringify(thrown) : messageOf(thrown)) || unknownReason;
  } catch {
    return unknownReason;
  }
}

function checkArguments(handler: unknown, { concurrency = 1, jobTimeoutMs }: WorkOptions): void {
  if (jobTimeoutMs !== undefined && !(jobTimeoutMs > 0)) {
    throw new TypeError("queue.work: jobTimeoutMs must be positive");
  }
  if (!Number.isSafeInteger(concurrency) || concurrency < 1) {
    throw new TypeError("queue.work: concurrency must be a positive integer");
  }
  // Otherwise every item would fail.
  if (typeof handler !== "function") throw new TypeError("queue.work: the handler must be a function");
}

export function startWorker<T>(
  { exchange, prefix, codec }: QueueDeps<T>,
  handler: QueueHandler<T>,
  options: WorkOptions,
): QueueWorker {
  const { concurrency = 1, maxAttempts, maxStalls, jobTimeoutMs, onError } = options;
  checkArguments(handler, options);
  const call = exchange.call(`queue.work ${prefix}`, options);
  const report = reporterOf(options);

  const handle = async (job: Job): Promise<JobEnd> => {
    const { item } = job;
    const watched = new JobSignal(job, () => {
      const reason = abortReason(job, { call: exchange.call(`the claim of ${item.Key}`), jobTimeoutMs });
      if (job.cause === "overdue") report(reason, item.Key);
      return reason;
    });

    try {
      await handler(decodeValue(codec, item), watched.addTo(describeAttempt(item)));
      return { kind: watched.mayHaveInterrupted ? "interrupted" : "succeeded" };
    } catch (error) {
      job.checkDeadline();
      // `onLost` reports a lost claim.
      if (!job.signal.aborted) report(error, item.Key);
      return { kind: "failed", reason: reasonOf(error) };
    }
  };

  const untrack = trackWorker(exchange, (given) => stop(given));
  const stopping = new RequestTimeout(clock, callerSignal(options));
  const halting = new AbortController();

  const done = runWorker({
    prefix,
    concurrency,
    settings: { maxAttempts, maxStalls },
    lock: { ...sharedOptions(exchange, call, { ...options, onError: report }), tryMs: undefined },
    jobMs: jobTimeoutMs,
    graceMs,
    stop: stopping.signal,
    halt: halting.signal,
    handle,
    onLost: ({ Key }) =>
      report(
        new ConsulError(`${call.name}: the claim of ${Key} was lost`, { code: "LOCK_LOST", retryable: true }),
        Key,
      ),
  })
    .finally(stopping.end)
    .finally(untrack)
    .then(
      () => undefined,
      (error: unknown) => {
        throw toConsulError(error, call);
      },
    );
  // Without a listener, the rejection stays unhandled: a dead worker must not go unnoticed.
  if (onError !== undefined) done.catch(report);

  const stop: QueueWorker["stop"] = (given) => {
    stopping.end();
    // As an event listener, `stop` gets other arguments.
    const timeoutMs = given?.timeoutMs;
    if (typeof timeoutMs === "number") {
      const deadline = clock.after(timeoutMs, () => halting.abort());
      const cancel = (): void => deadline[Symbol.dispose]();
      done.then(cancel, cancel);
    }
    return done;
  };

  return { done, stop, [Symbol.asyncDispose]: () => stop() };
}

function reporterOf({ onError }: WorkOptions): (error: unknown, key?: string) => void {
  return (error, key) =>
    notify(
      (one) => onError?.(one, key),
      error instanceof Error ? error : new Error(reasonOf(error), { cause: error }),
    );
}

/** Stops the worker when the client closes. Returns the function to call once it has ended. */
function trackWorker({ lifetime }: Exchange, stop: QueueWorker["stop"]): () => void {
  const draining = lifetime.add({ stage: "intake", stop: (timeoutMs) => void stop({ timeoutMs }) });
  // After the timeout, it still has to return its items.
  const returning = lifetime.add({ stage: "cleanup" });
  return () => {
    draining[Symbol.dispose]();
    returning[Symbol.dispose]();
  };
}

function abortReason(
  { cause, signal, item }: Job,
  { call, jobTimeoutMs = 0 }: { readonly call: Call; readonly jobTimeoutMs: number | undefined },
): Error | undefined {
  if (cause === "overdue") {
    return new ConsulError(`${item.Key}: ${overdueReason(jobTimeoutMs)}`, { code: "TIMEOUT" });
  }
  return cause === "lost" ? lostError(call, signal.reason as Error) : undefined;
}
