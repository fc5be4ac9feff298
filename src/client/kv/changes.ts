/**
 * Batched KV changes in transactions. Check-and-set protects concurrent writes. A rejected change does not block the
 * rest.
 */
import * as wireResponses from "../../wire/api/responses.ts";
import { hasDotSegment } from "../../domain/kv-limits.ts";
import { StatusError } from "../http/errors.ts";
import { parseExactJson } from "../../lib/text/exact-json.ts";
import { readQuery, readRequest, type HttpClient, type ReadOptions } from "../http/http-client.ts";
import { markCounters } from "./counter-marks.ts";
import { exactKey, kvDelete, kvPut, toPair, type KvPair, type WithheldItem } from "./kv.ts";
import { toList, toRecord } from "../json/shape.ts";
import { apiRoute } from "../http/route.ts";
import { pickOf } from "../json/derive.ts";

const toFailure = pickOf(wireResponses.TxnHttpResponse, { Errors: true });

/** One change. `expects` is the key's `ModifyIndex`, 0 if it must be absent, `undefined` if unconditional. */
export type KvChange =
  | {
      readonly kind: "put";
      readonly key: string;
      readonly value: Uint8Array;
      readonly flags: bigint;
      readonly expects: number | undefined;
      /** TTL of the key. */
      readonly ttlMs?: number | undefined;
      /** Writes the key as a delayed item or a dead letter. A cluster that cannot do so refuses the change. */
      readonly item?: WithheldItem | undefined;
      /** `kvChange` marks the key as a counter after it has written it. */
      readonly isCounter?: boolean | undefined;
    }
  | { readonly kind: "delete"; readonly key: string; readonly expects: number | undefined };

/** Changes applied atomically, such as the put and delete of a move. */
export type KvStep = readonly [KvChange, ...KvChange[]];

/** Result of one step. */
export interface KvOutcome {
  readonly step: KvStep;
  /** The agent's rejection message; `undefined` on success. */
  readonly refusal: string | undefined;
}

/** Agents accept 128, but smaller transactions interleave better with other writes. */
const operationsMax = 64;
/** Below Consul's 512 KiB transaction limit. */
const bodyBytesMax = 480 * 1024;

/**
 * Applies `steps` in order and yields their outcomes, one transaction at a time. Ending the iteration cancels the rest.
 * Rejects like `HttpClient.request`; the last transaction's outcome is then unknown.
 */
export async function* kvChange(
  client: HttpClient,
  steps: readonly KvStep[],
): AsyncGenerator<readonly KvOutcome[]> {
  for await (const outcomes of writeSteps(client, steps)) {
    const done = outcomes.flatMap(({ step, refusal }) => (refusal === undefined ? step : []));
    await markCounters(
      client,
      done.filter((change) => change.kind === "put"),
    );
    yield outcomes;
  }
}

async function* writeSteps(
  client: HttpClient,
  steps: readonly KvStep[],
): AsyncGenerator<readonly KvOutcome[]> {
  let batch: KvStep[] = [];
  let operations = 0;
  let bytes = 0;

  for (const step of steps) {
    const size = step.reduce((sum, change) => sum + sizeOf(change), 0);
    const isPlain = size > bodyBytesMax || step.some(needsPlainWrite);
    if (isPlain || step.some(mayFailTransaction)) {
      if (batch.length > 0) yield await transact(client, batch);
      [batch, operations, bytes] = [[], 0, 0];
      const writing = isPlain ? changeSingly(client, step).then((one) => [one]) : transact(client, [step]);
      yield await writing.catch((error: unknown) => [asRefusal(step, error)]);
      continue;
    }

    if (operations + step.length > operationsMax || bytes + size > bodyBytesMax) {
      yield await transact(client, batch);
      [batch, operations, bytes] = [[], 0, 0];
    }
    batch.push(step);
    operations += step.length;
    bytes += size;
  }

  if (batch.length > 0) yield await transact(client, batch);
}

/** Consul's transactions cannot set a TTL. */
function needsPlainWrite(change: KvChange): boolean {
  return change.kind === "put" && change.ttlMs !== undefined && change.item === undefined;
}

/** An agent may refuse a whole transaction for one such key. A path would not carry it unchanged. */
function mayFailTransaction({ kind, key }: KvChange): boolean {
  return kind === "put" && hasDotSegment(key);
}

/**
 * Applies all changes in one transaction, or none. Returns the reasons for a rollback; empty on success. Consul's
 * transactions cannot set a TTL, and the agent rejects one that exceeds its limits.
 */
export async function kvCommit(client: HttpClient, changes: readonly KvChange[]): Promise<readonly string[]> {
  const steps = changes.map((change): KvStep => [change]);
  return [...(await attempt(client, steps)).values()];
}

/** Returns an upper bound of an operation's encoded size. */
function sizeOf(change: KvChange): number {
  const valueLength = change.kind === "put" ? change.value.length : 0;
  // A key character encodes to at most six: `\u0001`.
  const itemLength = change.kind === "put" && change.item ? JSON.stringify(change.item).length * 3 : 0;
  return 128 + itemLength + change.key.length * 6 + Math.ceil(valueLength / 3) * 4;
}

/** Runs one transaction, dropping rejected steps and retrying the rest. */
async function transact(client: HttpClient, steps: readonly KvStep[]): Promise<readonly KvOutcome[]> {
  const refusals = new Map<KvStep, string>();
  for (let rest = steps; rest.length > 0; rest = rest.filter((step) => !refusals.has(step))) {
    const refused = await attempt(client, rest);
    if (refused.size === 0) break;
    for (const [step, reason] of refused) refusals.set(step, reason);
  }
  return steps.map((step) => ({ step, refusal: refusals.get(step) }));
}

/** Sends one transaction. Returns the steps that caused its rollback, with the reasons. */
async function attempt(client: HttpClient, steps: readonly KvStep[]): Promise<ReadonlyMap<KvStep, string>> {
  const owners = steps.flatMap((step) => step.map((change) => ({ step, change })));
  const body = `[${owners.map(({ change }) => operation(change)).join(",")}]`;
  try {
    await client.send({ ...apiRoute("PUT /v1/txn"), body: new TextEncoder().encode(body) });
    return new Map();
  } catch (error) {
    if (!(error instanceof StatusError)) throw error;
    const refused = new Map<KvStep, string>();
    for (const { at, why: reason } of refusalsIn(error)) {
      const step = owners[at]?.step;
      if (step !== undefined) refused.set(step, reason);
    }
    if (refused.size === 0) throw error;
    return refused;
  }
}

/** Extracts the rejected operations; empty if the error has another cause. */
function refusalsIn({ status, body }: StatusError): readonly { readonly at: number; readonly why: string }[] {
  if (status !== 409 && status !== 403) return [];
  if (!body.startsWith("{")) return [];
  return toFailure(parseExactJson(body)).Errors.map(({ OpIndex, What }) => ({ at: OpIndex, why: What }));
}

/** One operation. Flags are 64-bit, which `JSON.stringify` cannot write. */
function operation(change: KvChange): string {
  const { key, expects } = change;
  const condition = expects === undefined ? "" : `,"Index":${expects}`;
  const named = `"Key":${JSON.stringify(key)}${condition}`;
  if (change.kind === "delete") {
    return `{"KV":{"Verb":"${expects === undefined ? "delete" : "delete-cas"}",${named}}}`;
  }
  const { item, ttlMs } = change;
  const [always, checked] = item === undefined ? ["set", "cas"] : ["restore", "restore-cas"];
  const state = item === undefined ? ttlMember(ttlMs) : restoreMembers(item, ttlMs);
  return `{"KV":{"Verb":"${expects === undefined ? always : checked}",${named}${state},"Flags":${change.flags},"Value":"${change.value.toBase64()}"}}`;
}

/** Returns the members of a transaction's operation that carry the state, each after a comma. */
export function restoreMembers(item: WithheldItem, ttlMs: number | undefined): string {
  return `,"Item":${JSON.stringify(item)}${ttlMember(ttlMs)}`;
}

function ttlMember(ttlMs: number | undefined): string {
  return ttlMs === undefined ? "" : `,"TTL":"${Math.max(1, Math.ceil(ttlMs))}ms"`;
}

const refusedText = "it was modified concurrently";

/** An invalid, denied or oversized change concerns only its step. Rethrows other errors. */
function asRefusal(step: KvStep, error: unknown): KvOutcome {
  if (error instanceof StatusError && [400, 403, 413].includes(error.status)) {
    return { step, refusal: error.body };
  }
  throw error;
}

/** Applies changes individually. Transactions support neither TTLs nor oversized values. */
async function changeSingly(client: HttpClient, step: KvStep): Promise<KvOutcome> {
  for (const change of step) {
    // A plain write takes neither an item nor a leading slash.
    if (change.kind === "put" && (change.item !== undefined || change.key.startsWith("/"))) {
      const [refusal] = await kvCommit(client, [change]);
      if (refusal !== undefined) return { step, refusal };
      continue;
    }
    const { key, expects } = change;
    const modifyIndex = expects === undefined ? undefined : BigInt(expects);
    const isDone =
      change.kind === "put"
        ? await kvPut(client, {
            ...change,
            condition: modifyIndex === undefined ? { kind: "always" } : { kind: "cas", modifyIndex },
          })
        : await kvDelete(
            client,
            modifyIndex === undefined
              ? { kind: "key", key: exactKey(key) }
              : { kind: "cas", key: exactKey(key), modifyIndex },
          );
    // A move copies first, so a failed copy deletes nothing.
    if (!isDone) return { step, refusal: refusedText };
  }
  return { step, refusal: undefined };
}

/** Reads `keys`, omitting those that are missing or that the token may not read. */
export async function kvGetMany(
  client: HttpClient,
  keys: readonly string[],
  options: Pick<ReadOptions, "stale" | "signal"> = {},
): Promise<ReadonlyMap<string, KvPair>> {
  const found = new Map<string, KvPair>();
  for (let at = 0; at < keys.length; at += operationsMax) {
    const part = keys.slice(at, at + operationsMax);
    const json = part.map((key) => ({ KV: { Verb: "get-or-empty", Key: key } }));
    const request = { json, query: readQuery(options), ...readRequest(options) };
    const reply = parseExactJson(await client.send({ ...apiRoute("PUT /v1/txn"), ...request }));
    const results = toList(toRecord(reply)["Results"]);
    for (const result of results) {
      const pair = toPair(toRecord(result)["KV"]);
      if (pair.ModifyIndex !== 0) found.set(pair.Key, pair);
    }
  }
  return found;
}
