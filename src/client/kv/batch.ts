/** Applies KV operations atomically: in a transaction if they fit one, and otherwise in a batch. */
import * as codes from "../../domain/errors/codes.ts";
import { hasCode } from "../../domain/errors/match.ts";
import {
  batchSizeProblem,
  defaultTxnBytesMax,
  defaultTxnOpsMax,
  txnOpsCeiling,
} from "../../domain/kv-limits.ts";
import { joinBytes } from "../../lib/bytes/join-bytes.ts";
import { escapeInline } from "../../lib/text/characters.ts";
import { stringifyExact } from "../../lib/text/stringify-exact.ts";
import * as wireTxn from "../../wire/txn/structs.ts";
import { ClientUseError, StatusError, TransportError } from "../http/errors.ts";
import { readJson, readRequest, readText, type HttpClient } from "../http/http-client.ts";
import { apiRoute } from "../http/route.ts";
import { readerOf } from "../json/derive.ts";
import { sendTxn, type TxnReply } from "../txn/txn.ts";

export interface KvOperation {
  /** The last two are only for transactions. */
  readonly verb: "set" | "cas" | "delete" | "delete-cas" | "check-index" | "check-not-exists" | "delete-tree";
  readonly key: string;
  readonly value?: Uint8Array;
  readonly flags?: bigint;
  /** The expected `ModifyIndex`. For `cas`, 0 means that the key must not exist. */
  readonly index?: number;
}

export interface CommitOptions {
  readonly signal?: AbortSignal;
  /** Called while a batch is uploaded, with the bytes of keys and values that were just sent, and their total. */
  readonly onSent?: (count: number, total: number) => void;
  /** Pauses before a batch is sent again from its start. */
  readonly wait: (delayMs: number) => Promise<void>;
}

/** The operations exceed what the cluster can apply at once. Nothing was written. */
export class TooLargeError extends ClientUseError {}

/** An agent closes the connection on a much larger body, which would hide its refusal. */
const triedTxnBytesMax = 8 * 1024 * 1024;
const busyDelaysMs = [2_000, 4_000, 8_000, 16_000];
const chunkBytes = 64 * 1024;
const toResponse = readerOf(wireTxn.KVBatchResponse);

/**
 * Returns the reasons for a rollback; empty on success. Rejects with `TooLargeError`, or like `HttpClient.request`.
 * After a `TransportError` or a status of 500 or more, either all operations were applied or none.
 */
export async function commitKv(
  client: HttpClient,
  operations: readonly KvOperation[],
  options: CommitOptions,
): Promise<readonly string[]> {
  const transact = async (): Promise<readonly string[]> => {
    const json = operations.map((operation) => ({ KV: toJson(operation) }));
    return (await sendTxn(client, json, options)).errors.map(({ What }) => What);
  };
  if (fitsTxn(operations)) return transact();
  const problem = await capacityProblem(client, operations, options);
  if (problem === undefined) return (await commitBatch(client, operations, options)).map(({ What }) => What);
  // An agent without batches may have raised limits.
  if (operations.length > txnOpsCeiling || sizeOf(operations) > triedTxnBytesMax) {
    throw new TooLargeError(problem);
  }
  try {
    return await transact();
  } catch (error) {
    throw error instanceof StatusError && error.status === 413 ? new TooLargeError(problem) : error;
  }
}

/** Reports whether an agent with the default limits accepts the operations as a transaction. */
export function fitsTxn(operations: readonly KvOperation[]): boolean {
  if (operations.length > defaultTxnOpsMax || sizeOf(operations) > defaultTxnBytesMax) return false;
  // Each operation adds `{"KV":…},` around its line, and the list adds its brackets and a line feed.
  return operations.reduce((sum, one) => sum + toLine(one).length + 7, 2) <= defaultTxnBytesMax;
}

export function fitsBatch(operations: readonly KvOperation[]): boolean {
  return batchSizeProblem({ count: operations.length, bytes: sizeOf(operations) }) === undefined;
}

/** Returns why the cluster cannot apply the operations at once with default limits, if so. Writes nothing. */
export async function capacityProblem(
  client: HttpClient,
  operations: readonly KvOperation[],
  options: Pick<CommitOptions, "signal">,
): Promise<string | undefined> {
  if (fitsTxn(operations)) return undefined;

  const [count, bytes] = [operations.length, sizeOf(operations)];
  const size = `${count} ${count === 1 ? "operation" : "operations"} with ${bytes} bytes`;
  const problem = batchSizeProblem({ count, bytes });
  if (problem !== undefined) return `${problem}, but this one needs ${size}`;

  if (await supportsBatches(client, options)) return undefined;

  const large = operations.find((operation) => !fitsTxn([operation]));
  const share = large === undefined ? "" : ` (${sizeOf([large])} for ${escapeInline(large.key)})`;
  return (
    `The change needs ${size}${share}, and a transaction holds ${defaultTxnOpsMax} operations and ` +
    `${defaultTxnBytesMax / 1024} KiB of JSON. Larger changes need an agent and servers that run a current Proconsul`
  );
}

/** Tests if the agent and the servers accept batches. Writes nothing, but needs the permission to write some key. */
export async function supportsBatches(
  client: HttpClient,
  options: Pick<CommitOptions, "signal"> = {},
): Promise<boolean> {
  const reply = await client.request({
    ...apiRoute("PUT /v1/kv-batch"),
    body: new Uint8Array(),
    // Consul responds to an unknown path with 404, or with 405 if its UI is on.
    accept: [200, 404, 405, 501],
    ...readRequest(options),
  });
  await readText(reply.body);
  return reply.status === 200;
}

/** Repeats a batch that had to give way to others. The agent refuses it, or closes the connection during the upload. */
async function commitBatch(
  client: HttpClient,
  operations: readonly KvOperation[],
  options: CommitOptions,
): Promise<TxnReply["errors"]> {
  for (const delayMs of busyDelaysMs) {
    let sent = 0;
    const onSent = (count: number, total: number): void => {
      sent = (sent + count) % total;
      options.onSent?.(count, total);
    };

    try {
      return await sendBatch(client, operations, { ...options, onSent });
    } catch (error) {
      // An incomplete upload writes nothing.
      const mayRepeat =
        error instanceof StatusError
          ? hasCode(error.body, codes.tooManyBatches)
          : error instanceof TransportError && sent > 0;
      if (!mayRepeat || options.signal?.aborted === true) throw error;
    }
    await options.wait(delayMs);
  }

  return sendBatch(client, operations, options);
}

/** Sends a batch once. Returns the first of the operations that caused a rollback; empty on success. */
export async function sendBatch(
  client: HttpClient,
  operations: readonly KvOperation[],
  options: Omit<CommitOptions, "wait"> = {},
): Promise<TxnReply["errors"]> {
  const reply = await client.request({
    ...apiRoute("PUT /v1/kv-batch"),
    body: encodeBatch(operations, options),
    accept: [200, 409],
    ...readRequest(options),
  });
  return toResponse(await readJson(reply.body)).Errors;
}

async function* encodeBatch(
  operations: readonly KvOperation[],
  { onSent }: Pick<CommitOptions, "onSent">,
): AsyncGenerator<Uint8Array> {
  const total = sizeOf(operations);
  for (let at = 0; at < operations.length;) {
    const start = at;
    let bytes = 0;
    for (; at < operations.length && bytes < chunkBytes; at += 1) {
      bytes += sizeOf(operations.slice(at, at + 1));
    }
    yield joinBytes(operations.slice(start, at).map(toLine));
    onSent?.(bytes, total);
  }
}

/** Counts the bytes of keys and values. */
function sizeOf(operations: readonly KvOperation[]): number {
  const encoder = new TextEncoder();
  return operations.reduce(
    (sum, { key, value }) => sum + encoder.encode(key).length + (value?.length ?? 0),
    0,
  );
}

function toLine(operation: KvOperation): Uint8Array {
  return new TextEncoder().encode(`${stringifyExact(toJson(operation))}\n`);
}

function toJson({ verb, key, value, flags = 0n, index }: KvOperation): object {
  // A `bigint` makes the encoder run twice.
  const Flags = flags === 0n ? undefined : flags;
  return { Verb: verb, Key: key, Index: index, Value: value && value.toBase64(), Flags };
}
