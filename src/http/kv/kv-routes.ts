/** `/v1/kv/`. Messages, statuses and headers match Consul. */
import { utf8ByteString, type ByteString } from "../../lib/bytes/byte-string.ts";
import { kvApi } from "../../wire/api/keys.ts";
import { list } from "../../wire/schema/collections.ts";
import { quoteJsonList } from "../../wire/schema/json-text.ts";
import { byteStr } from "../../wire/schema/scalars.ts";
import { kvsApply, kvsGet, kvsList, kvsListKeys } from "../../wire/rpc/methods.ts";
import { DirEntry, type IndexedDirEntries, type IndexedKeyList, type KvOp } from "../../wire/structs/kv.ts";
import { findKeys, isSearch } from "./kv-find.ts";
import { isHistoryRead, readHistory } from "./kv-history-routes.ts";
import { rawValueResponse } from "./kv-raw.ts";
import {
  checkBodyLength,
  missingKey,
  checkKeyName,
  ttlNs,
  parseUint,
  parseUint64,
  refuseConflicts,
} from "./kv-params.ts";
import { ListPieces } from "../list-pieces.ts";
import { pageOf, pageResponse } from "../paging.ts";
import { readHeaders } from "../read-headers.ts";
import { renderShared } from "../rendering.ts";
import { datacenterOf, readParams, tokenOf } from "../read-params.ts";
import { indentJson, jsonResponse, plainResponse } from "../respond.ts";
import { routesOf } from "../table-routes.ts";
import { decodePath, type HttpContext, type HttpResponse, type Route, type RoutedRequest } from "../types.ts";

const limitHelp = "https://www.consul.io/docs/agent/config/config-files#kv_max_value_size";
const entriesJson = list(DirEntry);
const keysJson = list(byteStr);

function get(request: RoutedRequest, context: HttpContext): Promise<HttpResponse> | HttpResponse {
  const key = decodePath(request.rest);
  if (isHistoryRead(request.query)) return readHistory(request, context, key);
  if (isSearch(request.query)) return findKeys(request, context, key);
  if (request.query.has("keys")) return getKeys(request, context, key);
  const params = readParams(request, context);
  const recurse = request.query.has("recurse");
  if (!recurse && key === "") throw missingKey();
  const method = recurse ? kvsList : kvsGet;
  const args = { ...params, Key: key };
  const found = context.rpc.callNow?.(method, args);
  if (found !== undefined) return entriesResponse(request, found);
  return context.rpc.call(method, args, request.signal).then((reply) => entriesResponse(request, reply));
}

function entriesResponse(request: RoutedRequest, reply: IndexedDirEntries): HttpResponse {
  const recurse = request.query.has("recurse");
  const headers = readHeaders(reply);
  const first = reply.Entries?.[0];
  if (first === undefined) return plainResponse(404, "", headers);
  if (!recurse && request.query.has("raw")) return rawValueResponse(first.Value, headers);
  const { Entries: entries } = reply;
  const page = recurse
    ? pageOf(
        request,
        () => entries ?? [],
        ({ Key }) => Key,
      )
    : undefined;
  if (page !== undefined) return pageResponse(request, page, { json: entriesJson.json, more: headers });
  if (!recurse || entries === null) return jsonResponse(request, entriesJson.json(entries), headers);
  return listResponse(request, entries, { format: entriesFormat, headers });
}

/** Lists of at least this length are streamed: rendering a million entries takes seconds and a lot of memory. */
const streamedRowsMin = 20_000;
/** Keys per chunk. */
const pieceKeys = 2_000;

interface ListFormat<T> {
  readonly json: (rows: readonly T[]) => string;
  readonly stream: (rows: readonly T[]) => AsyncIterable<Uint8Array | string>;
}

const entryPieces = new ListPieces(DirEntry.json);
const entriesFormat: ListFormat<DirEntry> = {
  json: entriesJson.json,
  stream: (rows) => entryPieces.render(rows),
};
const keysFormat: ListFormat<ByteString> = {
  json: (keys) => quoteJsonList(keys) ?? keysJson.json(keys),
  stream: async function* stream(keys) {
    for (let at = 0; at < keys.length; at += pieceKeys)
      yield (at === 0 ? "[" : ",") + keysFormat.json(keys.slice(at, at + pieceKeys)).slice(1, -1);
    yield "]";
  },
};

/** The server returns the same list object while a prefix is unchanged, so it is rendered once. */
function listResponse<T>(
  { isPretty }: RoutedRequest,
  shared: readonly T[],
  {
    format: { json, stream },
    headers,
  }: {
    readonly format: ListFormat<T>;
    readonly headers: Readonly<Record<string, string>>;
  },
): HttpResponse {
  const allHeaders = { "Content-Type": "application/json", ...headers };
  if (shared.length >= streamedRowsMin && !isPretty)
    return { status: 200, headers: allHeaders, body: stream(shared) };
  const { bytes } = renderShared(shared, isPretty ? "pretty" : "", () =>
    isPretty ? indentJson(json(shared)) : json(shared),
  );
  return { status: 200, headers: allHeaders, body: bytes };
}

function getKeys(
  request: RoutedRequest,
  context: HttpContext,
  key: ByteString,
): Promise<HttpResponse> | HttpResponse {
  const { query } = request;
  // Clients still send the legacy misspelling "seperator".
  const separator = query.get(query.has("separator") ? "separator" : "seperator");
  const args = { ...readParams(request, context), Prefix: key, Seperator: utf8ByteString(separator) };
  const found = context.rpc.callNow?.(kvsListKeys, args);
  if (found !== undefined) return keysResponse(request, found, key);
  return context.rpc
    .call(kvsListKeys, args, request.signal)
    .then((reply) => keysResponse(request, reply, key));
}

function keysResponse(request: RoutedRequest, reply: IndexedKeyList, key: ByteString): HttpResponse {
  const headers = readHeaders(reply);
  const keys = reply.Keys ?? [];
  if (keys.length === 0 && key !== "") return plainResponse(404, "", headers);
  const page = pageOf(
    request,
    () => keys,
    (one) => one,
  );
  if (page !== undefined) return pageResponse(request, page, { json: keysJson.json, more: headers });
  return listResponse(request, keys, { format: keysFormat, headers });
}

async function put(request: RoutedRequest, context: HttpContext): Promise<HttpResponse> {
  const key = decodePath(request.rest);
  if (key === "") throw missingKey();
  checkKeyName(key, context);
  refuseConflicts(request, ["cas", "acquire", "release"]);
  const { query } = request;
  const flags = query.has("flags") ? parseUint64(query.get("flags")) : 0n;
  const cas = query.has("cas") ? parseUint(query.get("cas")) : 0;
  const op: KvOp = query.has("release")
    ? "unlock"
    : query.has("acquire")
      ? "lock"
      : query.has("cas")
        ? "cas"
        : "set";
  const ttl = query.has("ttl") ? ttlNs(query.get("ttl"), context) : 0;
  const session = op === "unlock" ? query.get("release") : query.get("acquire");
  checkBodyLength(request, context.kvValueBytesMax, limitHelp);
  const value = await request.body(context.kvValueBytesMax);
  const applied = await context.rpc.call(kvsApply, {
    Datacenter: datacenterOf(request, context),
    Op: op,
    DirEnt: {
      LockIndex: 0,
      Key: key,
      Flags: flags,
      Value: value.length === 0 ? null : value,
      Session: session,
      CreateIndex: 0,
      ModifyIndex: cas,
      ExpiresAt: 0,
    },
    Token: tokenOf(request),
    TTL: ttl,
    Stamp: null,
  });
  return jsonResponse(request, op === "set" || applied ? "true" : "false");
}

async function remove(request: RoutedRequest, context: HttpContext): Promise<HttpResponse> {
  const key = decodePath(request.rest);
  refuseConflicts(request, ["recurse", "cas"]);
  const { query } = request;
  const recurse = query.has("recurse");
  if (!recurse && key === "") throw missingKey();
  const cas = query.has("cas") ? parseUint(query.get("cas")) : undefined;
  const op: KvOp = recurse ? "delete-tree" : cas === undefined ? "delete" : "delete-cas";
  const applied = await context.rpc.call(kvsApply, {
    Datacenter: datacenterOf(request, context),
    Op: op,
    DirEnt: DirEntry.make({ Key: key, ModifyIndex: cas ?? 0 }),
    Token: tokenOf(request),
    TTL: 0,
    Stamp: null,
  });
  return jsonResponse(request, op !== "delete-cas" || applied ? "true" : "false");
}

export const kvRoutes: readonly Route[] = routesOf(kvApi, {
  "/v1/kv/{key}": { GET: get, PUT: put, DELETE: remove },
});
