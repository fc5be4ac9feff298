/** Counters, sequences and TTL renewals. Without an idempotency key, a repeated addition or sequence applies twice. */
import { DecodeError } from "../../lib/errors.ts";
import { call } from "../http/api.ts";
import type { HttpClient } from "../http/http-client.ts";
import { flag, text } from "../json/reader.ts";
import { apiRoute } from "../http/route.ts";
import { durationParameter } from "../http/duration-parameter.ts";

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
  if (!/^-?\d+\s*$/u.test(sum)) {
    throw new DecodeError("failed to decode the agent's reply: it is not an integer");
  }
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
