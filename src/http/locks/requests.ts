/** Parsing and RPCs that the coordination routes share. */
import { httpErrorOf } from "../errors/status.ts";
import { idempotencyKeyLengthMax } from "../../domain/kv-limits.ts";
import { millisecondNs, parseDuration } from "../../lib/duration.ts";
import { quoteGo } from "../../lib/go/quote.ts";
import { coordinationRefusals } from "../../wire/locks/methods.ts";
import { CoordinationRequest, type CoordinationReply } from "../../wire/locks/structs.ts";
import { datacenterOf, readParams, tokenOf } from "../read-params.ts";
import { jsonResponse, valueResponse } from "../respond.ts";
import {
  decodePath,
  HttpError,
  type HttpContext,
  type HttpResponse,
  type QueryParams,
  type RoutedRequest,
} from "../types.ts";
import { applyAndWait } from "./wait.ts";
import { utf8ByteString, type ByteString } from "../../lib/bytes/byte-string.ts";
import type { QueueListRequest } from "../../wire/queues/structs.ts";
import { missingKey } from "../kv/kv-params.ts";
import { escapeCursor, limitOf, rawParam } from "../paging.ts";
import { readHeaders } from "../read-headers.ts";
import { delayProblem } from "../../domain/queues.ts";
import type { TxnRequest } from "../../wire/txn/structs.ts";
import type { Codec } from "../../wire/schema/codec.ts";

/** Omits the header for 0, which stands for a server that reports no index. */
export function indexHeader(index: number): Readonly<Record<string, string>> {
  return index === 0 ? {} : { "X-Proconsul-Index": String(index) };
}

export function rethrowRefusal(error: unknown): never {
  throw httpErrorOf(coordinationRefusals, error);
}

export async function coordinate(
  request: RoutedRequest,
  context: HttpContext,
  { respondMs, ...fields }: Partial<CoordinationRequest> & { readonly respondMs?: number },
): Promise<CoordinationReply> {
  const args = CoordinationRequest.make({
    ...fields,
    Datacenter: datacenterOf(request, context),
    Token: tokenOf(request),
  });
  const { rpc, clock } = context;
  if (clock === undefined) throw new HttpError(501, "This agent cannot wait for locks");
  const deps = { rpc, clock, signal: request.signal, onQueued: () => request.endWrite() };
  return applyAndWait(deps, args, respondMs).catch(rethrowRefusal);
}

export function statusResponse(
  request: RoutedRequest,
  { Status, StatusIndex }: CoordinationReply,
): HttpResponse {
  return Status === "done"
    ? jsonResponse(request, "true", indexHeader(StatusIndex))
    : jsonResponse(request, "false");
}

/** Throws `HttpError` 400. */
export function parseWaitMs(query: QueryParams, name: string): number {
  const waitNs = parseDuration(query.get(name));
  if (waitNs !== undefined && waitNs >= 0) return Math.ceil(waitNs / millisecondNs);
  throw new HttpError(400, `Invalid ${name} ${quoteGo(query.get(name))}: expected a duration such as 60s`);
}

/** Returns `null` for an absent parameter. Throws `HttpError` 400. */
export function parseDelayNs(query: QueryParams, name: string): number | null {
  const delayNs = query.has(name) ? parseWaitMs(query, name) * millisecondNs : null;
  const problem = delayProblem(name, delayNs);
  if (problem !== undefined) {
    throw new HttpError(400, `Invalid ${name} ${quoteGo(query.get(name))}: ${problem}`);
  }
  return delayNs;
}

/** Throws `HttpError` 400. */
export function parsePositive(query: QueryParams, name: string): number {
  const text = query.get(name);
  if (/^[1-9]\d{0,14}$/u.test(text)) return Number(text);
  throw new HttpError(400, `Invalid ${name} ${quoteGo(text)}: expected a positive integer`);
}

/** Returns "" without a key. Throws `HttpError` 400. */
export function parseIdempotencyKey(request: RoutedRequest): string {
  const name = "idempotency-key";
  const key = request.query.has(name) ? request.query.get(name) : request.header(name);
  if (key === undefined) return "";
  if (key !== "" && key.length <= idempotencyKeyLengthMax) return key;
  throw new HttpError(400, `Invalid ${name}: expected 1 to ${idempotencyKeyLengthMax} characters`);
}

/** Returns `null` for a first attempt. Throws `HttpError` 400. */
export function parseRepetition({ query }: RoutedRequest): TxnRequest["Idempotency"] {
  if (!query.has("idempotency-age")) return null;
  return { ID: "", Digest: "", TimeMs: 0, AgeMs: parseWaitMs(query, "idempotency-age") };
}

export function parseTarget(request: RoutedRequest): { readonly Key: ByteString; readonly Session: string } {
  return { Key: decodePath(request.rest), Session: request.query.get("session") };
}

/** Parses the read of one key, or of a page of those with a prefix. Throws `HttpError` 400. */
export function parseListing(
  request: RoutedRequest,
  context: HttpContext,
  IsPrefix: boolean,
): QueueListRequest {
  const { query, search } = request;
  const listing = {
    ...readParams(request, context),
    Key: decodePath(request.rest),
    IsPrefix,
    After: (query.has("after") ? rawParam(search, "after") : undefined) ?? utf8ByteString(""),
    Limit: limitOf(query.get("limit")),
  };
  if (listing.Key === "" && !listing.IsPrefix) throw missingKey();
  return listing;
}

export function pageResponse<T>(
  request: RoutedRequest,
  page: readonly [Codec<T>, NoInfer<T>],
  reply: Parameters<typeof readHeaders>[0] & { readonly Next: ByteString },
): HttpResponse | Promise<HttpResponse> {
  return valueResponse(request, page, {
    ...readHeaders(reply),
    ...(reply.Next === "" ? {} : { "X-Proconsul-Next": escapeCursor(reply.Next) }),
  });
}
