import { kvSequence } from "../../client/kv/counters.ts";
import { anyObject, listOf, text } from "../../client/json/reader.ts";
import { pushItems } from "../../client/queues/push-items.ts";
import * as queues from "../../client/queues/queues.ts";
import { QueueClaim, queuePrefix } from "../../client/queues/queue-claim.ts";
import { SessionLock } from "../../client/locks/session-lock.ts";
import { ConsulError } from "../errors.ts";
import type { Exchange } from "../exchange.ts";
import { toConsulError } from "../failures.ts";
import { decodeValue } from "../kv/stored-value.ts";
import { acquire } from "../locks/acquire.ts";
import type { KvCodec } from "../kv/types.ts";
import { clock } from "../runtime.ts";
import type { CallOptions } from "../options.ts";
import { rollbackError } from "../txn/txn.ts";
import type {
  ClaimOptions,
  PushOptions,
  QueueDeadLetter,
  Queue,
  QueueItem,
  QueueConfig,
  QueueStats,
} from "./types.ts";
import { describeAttempt, startWorker, type QueueDeps } from "./queue-worker.ts";

export function openQueue<T>(exchange: Exchange, name: string, codec: KvCodec<T>): Queue<T> {
  const prefix = queuePrefix(name);
  const queue = { exchange, prefix, codec };

  const resolve =
    (verb: string, send: typeof queues.retryDeadLetters): Queue<T>["retry"] =>
    async (target, options = {}) => {
      // A missing key must not select all dead letters, nor a stray one those of another queue.
      const isKey = typeof target === "string";
      if (isKey ? !target.startsWith(prefix) : (target as { all?: unknown } | undefined)?.all !== true) {
        throw new TypeError(`queue.${verb}: expected a key that begins with ${prefix}, or { all: true }`);
      }
      return exchange.write(`queue.${verb} ${prefix}`, options, (client) =>
        send(client, isKey ? { key: target } : { prefix }),
      );
    };

  return {
    push: (value, options = {}) =>
      exchange.write(`queue.push ${prefix}`, options, (client) =>
        kvSequence(
          client,
          { key: prefix, ttlMs: options.ttlMs, delayMs: options.delayMs },
          codec.encode(value),
        ),
      ),
    pushAll: (values, options = {}) => pushAll(queue, values, options),
    claim: (options = {}) => claimItem(queue, options),
    work: (handler, options = {}) => startWorker(queue, handler, options),
    status: (options = {}) => readStatus(queue, options),
    configure: async ({ maxAttempts, maxStalls, backoffMs, maxBackoffMs }, options = {}) =>
      toSettings(
        await exchange.write(`queue.configure ${prefix}`, options, (client) =>
          queues.configureQueue(client, prefix, { maxAttempts, maxStalls, backoffMs, maxBackoffMs }),
        ),
      ),
    resetSettings: (options = {}) =>
      exchange.write(`queue.resetSettings ${prefix}`, options, (client) => queues.resetQueue(client, prefix)),
    deadLetters: async (options = {}) => {
      const { value } = await exchange.query(`queue.deadLetters ${prefix}`, options, (client, reading) =>
        queues.listDeadLetters(client, prefix, reading),
      );
      return value.map((letter) => toDeadLetter(codec, letter));
    },
    retry: resolve("retry", queues.retryDeadLetters),
    discard: resolve("discard", queues.discardDeadLetters),
  };
}

async function pushAll<T>(
  { exchange, prefix, codec }: QueueDeps<T>,
  values: readonly T[],
  options: PushOptions,
): Promise<string[]> {
  if (!Array.isArray(values)) throw new TypeError("queue.pushAll: expected an array of items");
  if (values.length === 0) return [];

  const name = `queue.pushAll ${prefix}`;
  const { ttlMs, delayMs } = options;
  const { body, errors } = await exchange.write(name, options, (client) =>
    pushItems(
      client,
      { prefix, ttlMs, delayMs },
      Array.from(values, (value: T) => codec.encode(value)),
    ),
  );
  // The other items would repeat the first one's reason.
  if (errors.length > 0) throw rollbackError(name, errors.slice(0, 1));

  return listOf(anyObject)(body["Results"]).map((result) => text(anyObject(result["KV"])["Key"]));
}

async function claimItem<T>(
  { exchange, prefix, codec }: QueueDeps<T>,
  options: ClaimOptions,
): Promise<QueueItem<T>> {
  const claim = new QueueClaim(
    { client: exchange.client({ ...options, idempotencyKey: undefined }), clock },
    prefix,
  );
  const held = await acquire(
    exchange,
    {
      name: `an item of ${prefix}`,
      open: (shared) => new SessionLock(claim, shared),
      explainTimeout: () => "none is free",
    },
    options,
  );

  const { item } = claim;
  return {
    ...held,
    ...describeAttempt(item),
    deliveries: item.LockIndex,
    // Lazy, since an invalid item would otherwise block the queue for every worker.
    get value() {
      return decodeValue(codec, item);
    },
    ack: async () => {
      if (await claim.acknowledge(held.release)) return;
      throw new ConsulError(`queue.ack ${item.Key}: the claim has ended`, { code: "LOCK_LOST" });
    },
    release: async (failure) => {
      if (failure && !held.signal.aborted) {
        await claim.fail(failure).catch((error: unknown) => {
          throw toConsulError(error, exchange.call(`queue.release ${item.Key}`));
        });
      }
      await held.release();
    },
  };
}

async function readStatus<T>({ exchange, prefix }: QueueDeps<T>, options: CallOptions): Promise<QueueStats> {
  const name = `queue.status ${prefix}`;
  const status = await exchange.query(name, options, (client, reading) =>
    queues.readQueue(client, prefix, reading),
  );
  if (status === undefined) {
    throw new ConsulError(`${name}: the token may not read the items`, { code: "PERMISSION_DENIED" });
  }
  const { Ready: ready, Claimed: claimed, Delayed: delayed, Dead: dead, OldestAt, Settings } = status;
  return {
    ready,
    claimed,
    delayed,
    dead,
    oldestAt: toDate(OldestAt),
    settings: Settings && toSettings(Settings),
  };
}

function toSettings({ MaxAttempts, MaxStalls, Backoff, MaxBackoff }: queues.QueueSettings): QueueConfig {
  return { maxAttempts: MaxAttempts, maxStalls: MaxStalls, backoffMs: Backoff, maxBackoffMs: MaxBackoff };
}

function toDeadLetter<T>(codec: KvCodec<T>, letter: queues.DeadLetter): QueueDeadLetter<T> {
  const described = {
    key: letter.Key,
    bytes: letter.Value,
    attempts: letter.Attempts,
    stalls: letter.Stalls,
    reason: letter.Reason,
    failedAt: toDate(letter.Time),
    expiresAt: toDate(letter.ExpiresAt),
  };
  // Not enumerable, so that a list with an invalid item can be logged or serialized.
  return Object.defineProperty(described, "value", {
    get: () => decodeValue(codec, letter),
  }) as QueueDeadLetter<T>;
}

function toDate(ms: number | undefined): Date | undefined {
  return ms === undefined ? undefined : new Date(ms);
}
