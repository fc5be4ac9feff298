/**
 * Key history, a Proconsul extension: `?versions`, `?version=` and `?deleted` under `/v1/kv/`, and `/v1/kv-history/`.
 *
 * Writes have their own paths. A Consul agent would ignore an unknown parameter, and overwrite or delete the key.
 */
import * as codes from "../../domain/errors/codes.ts";
import { isUnknownMethod } from "../../domain/errors/match.ts";
import { utf8ByteString, type ByteString } from "../../lib/bytes/byte-string.ts";
import { kvHistoryApi, noHistoryText } from "../../wire/api/keys.ts";
import * as methods from "../../wire/rpc/history-methods.ts";
import { RpcError } from "../../wire/rpc/method.ts";
import { list } from "../../wire/schema/collections.ts";
import {
  DeletedKey,
  KeyHistoryLimits,
  KeyVersion,
  type KeyHistoryRule,
  type KeyPurgeRequest,
  type KeyRevertRequest,
  type KeyVersions,
} from "../../wire/kv/history.ts";
import { parseBody } from "../request-fields.ts";
import { parseHistoryLimitsBody, parseHistoryRuleBody } from "./kv-history-limits.ts";
import { refuseClimbingKeys } from "./climbing-keys.ts";
import { checkKeyName, missingKey, refuseConflicts, refuseTtl } from "./kv-params.ts";
import { rawValueResponse } from "./kv-raw.ts";
import { escapeCursor, limitOf, rawParam } from "../paging.ts";
import { readHeaders } from "../read-headers.ts";
import { readParams } from "../read-params.ts";
import { plainResponse, valueResponse } from "../respond.ts";
import { routesOf } from "../table-routes.ts";
import {
  HttpError,
  type HttpContext,
  type HttpResponse,
  type QueryParams,
  type Route,
  type RoutedRequest,
} from "../types.ts";

/** Default and maximum number of deleted keys in a response. */
const rowsMax = 1000;
const limitsBody = { prefix: codes.invalidLimits.text, bytesMax: 128 * 1024 };
const versionsJson = list(KeyVersion);
const deletedJson = list(DeletedKey);

export function isHistoryRead(query: QueryParams): boolean {
  return query.has("versions") || query.has("version") || query.has("deleted");
}

export function readHistory(
  request: RoutedRequest,
  context: HttpContext,
  key: ByteString,
): Promise<HttpResponse> {
  refuseConflicts(request, [
    "versions",
    "version",
    "deleted",
    "recurse",
    "keys",
    "match",
    "locked",
    "summary",
  ]);
  return request.query.has("deleted") ? deletedKeys(request, context, key) : versions(request, context, key);
}

/** `X-Proconsul-History` also lets clients detect an agent that has ignored the parameters. */
function historyHeaders({
  Recording,
  PurgeIndex,
}: Pick<KeyVersions, "Recording" | "PurgeIndex">): Record<string, string> {
  return {
    "X-Proconsul-History": Recording,
    ...(PurgeIndex === 0 ? {} : { "X-Proconsul-Purge-Index": String(PurgeIndex) }),
  };
}

async function versions(
  request: RoutedRequest,
  context: HttpContext,
  Key: ByteString,
): Promise<HttpResponse> {
  if (Key === "") throw missingKey();
  const { query } = request;
  const isOne = query.has("version");
  const Version = isOne ? indexParam(query, "version", 1) : 0;
  const args = { ...readParams(request, context), Key, Version, WithValues: isOne || query.has("values") };
  const reply = await context.rpc.call(methods.kvsVersions, args, request.signal).catch(rethrow);
  const headers = { ...readHeaders(reply), ...historyHeaders(reply) };
  const first = reply.Versions?.[0];
  const isRaw = isOne && query.has("raw");
  if (first === undefined || (isRaw && first.Deleted)) return plainResponse(404, "", headers);
  if (isRaw) return rawValueResponse(first.Value, headers);
  return valueResponse(request, [versionsJson, reply.Versions], headers);
}

async function deletedKeys(
  request: RoutedRequest,
  context: HttpContext,
  Prefix: ByteString,
): Promise<HttpResponse> {
  const After = rawParam(request.search, "after") ?? utf8ByteString("");
  const Limit = Math.min(limitOf(request.query.get("limit")), rowsMax);
  const args = { ...readParams(request, context), Prefix, After, Limit, All: request.query.has("all") };
  const reply = await context.rpc.call(methods.kvsDeleted, args, request.signal).catch(rethrow);
  return valueResponse(request, [deletedJson, reply.Keys ?? []], {
    ...readHeaders(reply),
    ...historyHeaders(reply),
    "X-Proconsul-Total-Count": String(reply.Total),
    ...(reply.Next === "" ? {} : { "X-Proconsul-Next": escapeCursor(reply.Next) }),
  });
}

function parseRevert(
  request: RoutedRequest,
  context: HttpContext,
): Partial<KeyRevertRequest> | Promise<Partial<KeyRevertRequest>> {
  const { query } = request;
  const Key = keyParam(request);
  checkKeyName(Key, context);
  refuseTtl(request);
  const CAS = query.has("cas");
  const fields = {
    Key,
    Version: indexParam(query, "version", 1),
    CAS,
    ModifyIndex: CAS ? indexParam(query, "cas", 0) : 0,
  };
  return refuseClimbingKeys(request, [{ Verb: "set", Key }])?.then(() => fields) ?? fields;
}

function parsePurge(request: RoutedRequest): Partial<KeyPurgeRequest> {
  const IsPrefix = request.query.has("recurse");
  return { Key: keyParam(request, IsPrefix), IsPrefix };
}

async function parseLimits(request: RoutedRequest): Promise<{ readonly Limits: KeyHistoryLimits }> {
  return { Limits: await parseBody(request, parseHistoryLimitsBody, limitsBody) };
}

async function parseRule(request: RoutedRequest): Promise<{ readonly Rule: KeyHistoryRule }> {
  return { Rule: await parseBody(request, parseHistoryRuleBody, limitsBody) };
}

function keyParam({ query, search }: RoutedRequest, mayBeEmpty = false): ByteString {
  const key = query.has("key") ? rawParam(search, "key") : undefined;
  if (key === undefined || (key === "" && !mayBeEmpty)) throw missingKey();
  return key;
}

function indexParam(query: QueryParams, name: string, min: number): number {
  const text = query.get(name);
  if (!/^\d{1,15}$/u.test(text) || Number(text) < min) {
    throw new HttpError(400, `Invalid ${name} ${JSON.stringify(text)}: expected a Raft index`);
  }
  return Number(text);
}

/** Reports a server without a key history as 501. */
function rethrow(error: unknown): never {
  throw error instanceof RpcError && isUnknownMethod(error) ? new HttpError(501, noHistoryText) : error;
}

export const kvHistoryRoutes: readonly Route[] = routesOf(kvHistoryApi, {
  "/v1/kv-history/revert": { PUT: { parse: parseRevert } },
  "/v1/kv-history/purge": { PUT: { parse: parsePurge } },
  "/v1/kv-history/limits": { PUT: { parse: parseLimits } },
  "/v1/kv-history/rule": { PUT: { parse: parseRule } },
});
