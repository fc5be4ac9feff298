/**
 * KV search, a Proconsul extension: `?match=`, `?locked` and `?summary` under `/v1/kv/`.
 *
 * Returns summary rows by default, key names with `keys`, and full entries with `recurse`.
 */
import { isUnknownMethod } from "../../domain/errors/match.ts";
import { utf8ByteString, type ByteString } from "../../lib/bytes/byte-string.ts";
import { kvsFind } from "../../wire/rpc/find-methods.ts";
import { RpcError } from "../../wire/rpc/method.ts";
import { list } from "../../wire/schema/collections.ts";
import { byteStr } from "../../wire/schema/scalars.ts";
import { DirEntry, KeyFindRequest, KeyState, type FoundKeys } from "../../wire/kv/structs.ts";
import { escapeCursor, limitOf, rawParam } from "../paging.ts";
import { readHeaders } from "../read-headers.ts";
import { readParams } from "../read-params.ts";
import { valueResponse } from "../respond.ts";
import {
  HttpError,
  type HttpContext,
  type HttpResponse,
  type QueryParams,
  type RoutedRequest,
} from "../types.ts";

/** Default and maximum number of rows in a response. */
const rowsMax = 1000;

const statesJson = list(KeyState);
const entriesJson = list(DirEntry);
const keysJson = list(byteStr);

export function isSearch(query: QueryParams): boolean {
  return query.has("match") || query.has("locked") || query.has("summary");
}

/** Handles a search. Throws `HttpError` 501 if the servers do not support it. */
export async function findKeys(
  request: RoutedRequest,
  context: HttpContext,
  prefix: ByteString,
): Promise<HttpResponse> {
  const { query, search } = request;
  const WithValues = query.has("recurse");
  const args = KeyFindRequest.make({
    ...readParams(request, context),
    Prefix: prefix,
    Words: query
      .get("match")
      .split(/\s+/u)
      .filter((word) => word !== ""),
    InValues: query.has("values"),
    Locked: query.has("locked"),
    // Prefixes have no value, so do not collapse keys when values are requested.
    Separator: WithValues ? utf8ByteString("") : utf8ByteString(query.get("separator")),
    After: rawParam(search, "after") ?? utf8ByteString(""),
    Limit: Math.min(limitOf(query.get("limit")), rowsMax),
    WithValues,
  });

  const found = await context.rpc.call(kvsFind, args, request.signal).catch((error: unknown) => {
    throw refusal(error);
  });

  const headers = { ...readHeaders(found), ...searchHeaders(found, args) };
  if (query.has("recurse")) return valueResponse(request, [entriesJson, found.Entries ?? []], headers);
  const rows = found.Keys ?? [];
  return query.has("keys")
    ? valueResponse(request, [keysJson, rows.map(({ Key }) => Key)], headers)
    : valueResponse(request, [statesJson, rows], headers);
}

function searchHeaders(
  { Total, Next, IsCutOff }: FoundKeys,
  { Words, After }: KeyFindRequest,
): Record<string, string> {
  const isCounted = !IsCutOff && (Words ?? []).length === 0 && After === "";
  return {
    ...(isCounted ? { "X-Proconsul-Total-Count": String(Total) } : {}),
    ...(Next === "" ? {} : { "X-Proconsul-Next": escapeCursor(Next) }),
    ...(IsCutOff ? { "X-Proconsul-Cut-Off": "true" } : {}),
  };
}

function refusal(error: unknown): unknown {
  if (!(error instanceof RpcError) || !isUnknownMethod(error)) return error;
  return new HttpError(501, "Searching requires Proconsul servers: the server that was queried is not one");
}
