/** Gives the worker loop the library's values, signals and errors. */
import { RequestTimeout } from "../../client/http/request-timeout.ts";
import type { ClaimedItem } from "../../client/queues/queue-claim.ts";
import { runWorker, type Job } from "../../client/queues/queue-worker.ts";
import { messageOf } from "../../lib/errors.ts";
import type { QueueAttempt, QueueHandler, QueueWorker, WorkOptions } from "./types.ts";
import { ConsulError } from "../errors.ts";
import type { Exchange } from "../exchange.ts";
import { toConsulError } from "../failures.ts";
import { decodeValue } from "../kv/codecs.ts";
import type { KvCodec } from "../kv/types.ts";
import { holderSignal, sharedOptions } from "../locks/acquire.ts";
import { callerSignal, clock, notify } from "../runtime.ts";

const unknownReason = "the handler failed";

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

/** Describes any thrown value. Never throws, and never returns `undefined`, which would acknowledge the item. */
function reasonOf(thrown: unknown): string {
  try {
    const { message } = Object(thrown) as { readonly message?: unknown };
    if (typeof message === "string" && message !== "") return message;
    if (thrown instanceof Error) return String(thrown);
    return (typeof thrown === "object" ? JSON.stringify(thrown) : messageOf(thrown)) || unknownReason;
  } catch {
    return unknownReason;
  }
}

export function startWorker<T>(
  { exchange, prefix, codec }: QueueDeps<T>,
  handler: QueueHandler<T>,
  options: WorkOptions,
): QueueWorker {
  const { concurrency = 1, maxAttempts, onError } = options;
  if (!Number.isSafeInteger(concurrency) || concurrency < 1)
    throw new TypeError("queue.work: concurrency must be a positive integer");
  // Otherwise every item would fail.
  if (typeof handler !== "function") throw new TypeError("queue.work: the handler must be a function");
  const call = exchange.call(`queue.work ${prefix}`);
  const report = (error: unknown, key?: string): void =>
    notify(
      (one) => onError?.(one, key),
      error instanceof Error ? error : new Error(reasonOf(error), { cause: error }),
    );
  const handle = async ({ item, lost, lock }: Job): Promise<string | undefined> => {
    const signal = holderSignal(lock, lost, exchange.call(`the claim of ${item.Key}`));
    try {
      await handler(decodeValue(codec, item), { ...describeAttempt(item), signal });
      return undefined;
    } catch (error) {
      // `onLost` reports a lost claim.
      if (!signal.aborted) report(error, item.Key);
      return reasonOf(error);
    }
  };
  const stopping = new RequestTimeout(clock, callerSignal(options));
  const done = runWorker({
    prefix,
    concurrency,
    maxAttempts,
    lock: sharedOptions(exchange, call, { ...options, onError: report }),
    stop: stopping.signal,
    handle,
    onLost: ({ Key }) =>
      report(
        new ConsulError(`${call.name}: the claim of ${Key} was lost`, { code: "LOCK_LOST", retryable: true }),
        Key,
      ),
  })
    .finally(stopping.end)
    .catch((error: unknown) => {
      throw toConsulError(error, call);
    });
  // Without a listener, the rejection stays unhandled: a dead worker must not go unnoticed.
  if (onError !== undefined) done.catch(report);
  const stop = (): Promise<void> => {
    stopping.end();
    return done;
  };
  return { done, stop, [Symbol.asyncDispose]: stop };
}
