/** Counters, sequences and TTL renewals. Without an idempotency key, a repeated addition or sequence applies twice. */
import { DecodeError } from "../../lib/errors.ts";
import { call } from "../http/api.ts";
import { StatusError, UnsupportedError } from "../http/errors.ts";
import { readRequest, readText, type HttpClient, type ReadOptions } from "../http/http-client.ts";
import { flag, text } from "../json/reader.ts";
import { apiRoute } from "../http/route.ts";

const noFeatureText = "this feature requires the agent and all servers to run a current Proconsul";

/** Reports whether the agent and all servers have the coordination API. */
export async function hasCoordination(
  client: HttpClient,
  options: Pick<ReadOptions, "signal"> = {},
): Promise<boolean> {
  const reply = await client.request({
    ...apiRoute("GET /v1/status/coordination"),
    // A proxy or `block_endpoints` may refuse the route.
    accept: [200, 403, 404, 501],
    ...readRequest(options),
  });
  return (await readText(reply.body)).trim() === "true";
}

/** Must precede the writes of this file, because an older agent would overwrite the key instead. */
export async function requireCoordination(
  client: HttpClient,
  options: Pick<ReadOptions, "signal"> = {},
): Promise<void> {
  if (!(await hasCoordination(client, options))) throw new UnsupportedError(noFeatureText);
}

/** Explains the 404 of an agent that lacks a route of queues. These routes have no 404 of their own. */
export async function requiringQueues<Value>(request: Promise<Value>): Promise<Value> {
  try {
    return await request;
  } catch (error) {
    if (!(error instanceof StatusError) || error.status !== 404) throw error;
    throw new UnsupportedError(noFeatureText, { cause: error });
  }
}

export const noDelaysText = "a delay requires the agent and all servers to run Proconsul 0.3 or newer";

/** Must precede a delayed push, because an older agent would ignore the delay. */
export async function requireDelays(client: HttpClient, prefix: string): Promise<void> {
  const reply = await client.request({
    ...apiRoute("GET /v1/queue/status/{key}", { key: prefix }),
    accept: [200, 404, 501],
  });
  await readText(reply.body);
  if (reply.status !== 200) throw new UnsupportedError(noDelaysText);
}

/** Renders a duration in whole milliseconds. */
export function durationParameter(ms: number | undefined): string | undefined {
  return ms === undefined ? undefined : `${Math.max(0, Math.ceil(ms))}ms`;
}

interface Target {
  readonly key: string;
  readonly idempotencyKey?: string;
  readonly ttlMs?: number | undefined;
}

/** Returns the sum. */
export async function kvAdd(
  client: HttpClient,
  { key, ttlMs, idempotencyKey }: Target,
  delta: bigint,
): Promise<bigint> {
  const query = { add: String(delta), ttl: durationParameter(ttlMs), "idempotency-key": idempotencyKey };
  const sum = await client.send({ ...apiRoute("PUT /v1/kv/{key}", { key }), query });
  if (!/^-?\d+\s*$/u.test(sum))
    throw new DecodeError("failed to decode the agent's reply: it is not an integer");
  return BigInt(sum);
}

/** Creates the next key with the prefix `key`, and returns its name. */
export async function kvSequence(
  client: HttpClient,
  { key, ttlMs, idempotencyKey, delayMs }: Target & { readonly delayMs?: number | undefined },
  body: Uint8Array,
): Promise<string> {
  const delay = delayMs === 0 ? undefined : durationParameter(delayMs);
  const query = { sequence: "", ttl: durationParameter(ttlMs), delay, "idempotency-key": idempotencyKey };
  return text(await client.json({ ...apiRoute("PUT /v1/kv/{key}", { key }), query, body }));
}

/** Returns false if the key is missing or permanent. */
export function kvRenew(client: HttpClient, key: string, ttlMs: number): Promise<boolean> {
  return call(client, "PUT /v1/kv/{key}", { key, query: { renew: `${Math.ceil(ttlMs)}ms` }, to: flag });
}
