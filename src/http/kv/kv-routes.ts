/** `/v1/kv/`. Messages, statuses and headers match Consul. */
import { valueLimitHeader } from "../../domain/kv-headers.ts";
import type { ByteString } from "../../lib/bytes/byte-string.ts";
import { kvApi } from "../../wire/api/keys.ts";
import { list } from "../../wire/schema/collections.ts";
import { quoteJsonList } from "../../wire/schema/json-text.ts";
import { byteStr } from "../../wire/schema/scalars.ts";
import { kvsApply, kvsGet, kvsList, kvsListKeys } from "../../wire/rpc/methods.ts";
import { casKeepingTtl, DirEntry, type IndexedDirEntries, type KvOp } from "../../wire/kv/structs.ts";
import { hasDotSegment } from "../../domain/kv-limits.ts";
import { refuseClimbingKeys } from "./climbing-keys.ts";
import { findKeys, isSearch } from "./kv-find.ts";
import { isHistoryRead, readHistory } from "./kv-history-routes.ts";
import { isRangeRead, readRange } from "./kv-range.ts";
import { rawValueResponse } from "./kv-raw.ts";
import {
  checkBodyLength,
  missingKey,
  checkKeyName,
  keepsTtl,
  ttlNs,
  parseUint,
  parseUint64,
  refuseConflicts,
  separatorOf,
} from "./kv-params.ts";
import { listResponse, wholeResponse, type SharedList } from "../list-response.ts";
import { readHeaders } from "../read-headers.ts";
import { datacenterOf, readParams, tokenOf } from "../read-params.ts";
import { jsonResponse, plainResponse, valueResponse } from "../respond.ts";
import { routesOf } from "../table-routes.ts";
import { decodePath, type HttpContext, type HttpResponse, type Route, type RoutedRequest } from "../types.ts";
import { coordinationWrite, isCoordinationWrite } from "./kv-writes.ts";
import { indexHeader, parseIdempotencyKey, parseRepetition, rethrowRefusal } from "../locks/requests.ts";
import { EntryWithItem } from "../../wire/queues/item-copy.ts";
import { withItemCopy } from "../queues/item-copies.ts";
import { features } from "../../wire/gossip/features.ts";
import { smallReplyBytesMax } from "../../lib/scheduling/job.ts";

const entriesJson = list(DirEntry);
const keysJson = list(byteStr);
const entryRendering: Pick<SharedList<DirEntry>, "variant" | "write" | "cursorOf"> = {
  variant: "entries",
  write: (writer, row) => DirEntry.writeJson(writer, row),
  cursorOf: ({ Key }) => Key,
};

function get(request: RoutedRequest, context: HttpContext): Promise<HttpResponse> | HttpResponse {
  const key = decodePath(request.rest);
  if (isRangeRead(request.query)) return readRange(request, context, key);
  if (isHistoryRead(request.query)) return readHistory(request, context, key);
  if (isSearch(request.query)) return findKeys(request, context, key);
  if (lists(request, "keys")) return getKeys(request, context, key);
  const params = readParams(request, context);
  const recurse = lists(request, "recurse");
  if (!recurse && key === "") throw missingKey();
  const method = recurse ? kvsList : kvsGet;
  return context.rpc
    .call(method, { ...params, Key: key }, request.signal)
    .then((reply) => entriesResponse(request, context, reply));
}

/** A read without a key can only mean a list, so a false flag counts as set there, as it does everywhere in Consul. */
function lists(request: RoutedRequest, flag: "keys" | "recurse"): boolean {
  const { query, rest } = request;
  if (rest !== "" || query.has("keys") || query.has("recurse") || !query.isFalse(flag)) {
    return query.has(flag);
  }
  request.warnOnce(`?${flag} is false, but counts as true in a read without a key`);
  return true;
}

/** A larger value is rendered as bytes, since each step from a string to the socket would copy it. */
const textValueBytesMax = 16 * 1024;
/** Base64 makes a large reply of a larger value, which is rendered in one step and so waits beforehand. */
const smallValueBytesMax = (smallReplyBytesMax * 3) / 4;

function entriesResponse(
  request: RoutedRequest,
  context: HttpContext,
  reply: IndexedDirEntries,
): HttpResponse | Promise<HttpResponse> {
  if (request.query.has("items")) return itemsResponse(request, context, reply);
  const headers = readHeaders(reply);
  const entries = reply.Entries ?? [];
  const [first] = entries;
  if (first === undefined) return plainResponse(404, "", headers);
  if (!lists(request, "recurse")) {
    if (request.query.has("raw")) return rawValueResponse(first.Value, headers);
    const valueBytes = first.Value?.length ?? 0;
    if (!request.query.has("index") && valueBytes <= textValueBytesMax) {
      return jsonResponse(request, entriesJson.json(entries), headers);
    }
    // Readers of a large value share one rendering, and so do watchers, which a change wakes together.
    return wholeResponse(request, context, {
      ...entryRendering,
      shared: context.renderings.listOf(first),
      isLarge: valueBytes > smallValueBytesMax,
      headers,
    });
  }
  return listResponse(request, context, { ...entryRendering, shared: entries, headers });
}

const itemsJson = list(EntryWithItem);

function itemsResponse(
  request: RoutedRequest,
  context: HttpContext,
  reply: IndexedDirEntries,
): HttpResponse | Promise<HttpResponse> {
  const headers = { ...readHeaders(reply), [valueLimitHeader]: String(context.kvValueBytesMax) };
  const entries = reply.Entries ?? [];
  const [first] = entries;
  if (first === undefined) return plainResponse(404, "", headers);

  // Servers mark counters from the level of queues on. Gossip shows only the servers of this datacenter.
  const hasMarks =
    datacenterOf(request, context) === context.datacenter &&
    context.serversSupport?.(features.queueCalls) === true;
  if (lists(request, "recurse")) {
    return listResponse(request, context, {
      ...entryRendering,
      variant: hasMarks ? "marked-items" : "items",
      write: (writer, row) => EntryWithItem.writeJson(writer, withItemCopy(row, hasMarks)),
      shared: entries,
      headers,
    });
  }

  if (request.query.has("raw")) return rawValueResponse(first.Value, headers);
  return valueResponse(request, [itemsJson, [withItemCopy(first, hasMarks)]], headers);
}

const renderKeys = (keys: readonly ByteString[]): string => quoteJsonList(keys) ?? keysJson.json(keys);

async function getKeys(request: RoutedRequest, context: HttpContext, key: ByteString): Promise<HttpResponse> {
  const args = { ...readParams(request, context), Prefix: key, Seperator: separatorOf(request.query) };
  const reply = await context.rpc.call(kvsListKeys, args, request.signal);
  const headers = readHeaders(reply);
  const shared = reply.Keys ?? [];
  if (shared.length === 0 && key !== "") return plainResponse(404, "", headers);
  return listResponse<ByteString>(request, context, {
    shared,
    variant: "keys",
    headers,
    write: (writer, one) => writer.raw(byteStr.json(one)),
    writeList: (writer, keys) => writer.raw(renderKeys(keys)),
    cursorOf: (one) => one,
  });
}

interface PutParams {
  readonly op: KvOp | typeof casKeepingTtl;
  readonly flags: bigint;
  readonly cas: number;
  readonly ttl: number;
  readonly session: string;
  readonly isCoordination: boolean;
}

const plainPut: PutParams = { op: "set", flags: 0n, cas: 0, ttl: 0, session: "", isCoordination: false };

function parsePut(request: RoutedRequest, context: HttpContext): PutParams {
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
  const isTtlKept = keepsTtl(request);
  return {
    op: isTtlKept ? casKeepingTtl : op,
    flags,
    cas,
    ttl: query.has("ttl") && !isTtlKept ? ttlNs(query.get("ttl"), context) : 0,
    session: op === "unlock" ? query.get("release") : query.get("acquire"),
    isCoordination: isCoordinationWrite(query),
  };
}

async function put(request: RoutedRequest, context: HttpContext): Promise<HttpResponse> {
  const key = decodePath(request.rest);
  if (key === "") throw missingKey();
  checkKeyName(key, context);
  const { op, flags, cas, ttl, session, isCoordination } =
    request.search === "" ? plainPut : parsePut(request, context);

  checkBodyLength(request, context.kvValueBytesMax, "limits.kv_max_value_size");
  const value = await request.body(context.kvValueBytesMax);
  const DirEnt = {
    LockIndex: 0,
    Key: key,
    Flags: flags,
    Value: value.length === 0 ? null : value,
    Session: session,
    CreateIndex: 0,
    ModifyIndex: cas,
    ExpiresAt: 0,
  };

  if (hasDotSegment(key)) {
    const verb =
      ["sequence", "renew"].find((one) => request.query.has(one)) ?? (op === casKeepingTtl ? "cas" : op);
    const checking = refuseClimbingKeys(request, [{ Verb: verb, Key: key }]);
    if (checking !== undefined) await checking;
  }

  if (isCoordination) return coordinationWrite(request, context, { DirEnt, TTL: ttl });
  return await applyWrite(request, context, { Op: op, DirEnt, TTL: ttl });
}

async function applyWrite(
  request: RoutedRequest,
  context: HttpContext,
  {
    Op,
    DirEnt,
    TTL,
  }: { readonly Op: KvOp | typeof casKeepingTtl; readonly DirEnt: DirEntry; readonly TTL: number },
): Promise<HttpResponse> {
  const isLockOperation = Op === "lock" || Op === "unlock";
  const IdempotencyKey = isLockOperation ? "" : parseIdempotencyKey(request);
  const pending = context.rpc.call(kvsApply, {
    Datacenter: datacenterOf(request, context),
    Op,
    DirEnt,
    Token: tokenOf(request),
    TTL,
    ReturnsIndex: true,
    Stamp: null,
    IdempotencyKey,
    Idempotency: parseRepetition(request),
  });
  const reply = await (IdempotencyKey === "" ? pending : pending.catch(rethrowRefusal));
  if (typeof reply === "number") return jsonResponse(request, "true", indexHeader(reply));
  // Consul's servers reply `false` to an unconditional write.
  const isConditional = isLockOperation || Op === "cas" || Op === casKeepingTtl || Op === "delete-cas";
  return jsonResponse(request, String(reply || !isConditional));
}

async function remove(request: RoutedRequest, context: HttpContext): Promise<HttpResponse> {
  const key = decodePath(request.rest);
  refuseConflicts(request, ["recurse", "cas"]);
  const { query } = request;
  const recurse = query.has("recurse");
  if (!recurse && key === "") throw missingKey();
  const cas = query.has("cas") ? parseUint(query.get("cas")) : undefined;
  const op: KvOp = recurse ? "delete-tree" : cas === undefined ? "delete" : "delete-cas";
  return applyWrite(request, context, {
    Op: op,
    DirEnt: DirEntry.make({ Key: key, ModifyIndex: cas ?? 0 }),
    TTL: 0,
  });
}

export const kvRoutes: readonly Route[] = routesOf(kvApi, {
  "/v1/kv/{key}": { GET: get, PUT: put, DELETE: remove },
});
