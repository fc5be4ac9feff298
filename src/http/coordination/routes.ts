/** `/v1/locks/`, `/v1/queue/` and `/v1/barrier/`. */
import { utf8ByteString, type ByteString } from "../../lib/bytes/byte-string.ts";
import { coordinationApi } from "../../wire/api/coordination.ts";
import { coordinationLocks, txnApplyExtended } from "../../wire/rpc/coordination-methods.ts";
import { list } from "../../wire/schema/collections.ts";
import { LockState } from "../../wire/structs/coordination.ts";
import { DirEntry } from "../../wire/structs/kv.ts";
import { TxnKVOp, TxnOp, TxnRequest } from "../../wire/structs/txn.ts";
import { checkKeyName, missingKey, refuseConflicts } from "../kv/kv-params.ts";
import { escapeCursor, limitOf, rawParam } from "../paging.ts";
import { readHeaders } from "../read-headers.ts";
import { datacenterOf, readParams, tokenOf } from "../read-params.ts";
import { jsonResponse } from "../respond.ts";
import { routesOf } from "../table-routes.ts";
import { decodePath, type HttpContext, type HttpResponse, type Route, type RoutedRequest } from "../types.ts";
import {
  coordinate,
  indexHeader,
  parseIdempotencyKey,
  parsePositive,
  parseWaitMs,
  rethrowRefusal,
  statusResponse,
} from "./requests.ts";

const locksJson = list(LockState);
const defaultBarrierWaitMs = 300_000;

async function listLocks(request: RoutedRequest, context: HttpContext): Promise<HttpResponse> {
  const { query, search } = request;
  refuseConflicts(request, ["recurse", "session"]);
  const args = {
    ...readParams(request, context),
    Key: decodePath(request.rest),
    IsPrefix: query.has("recurse"),
    Session: query.get("session"),
    After: (query.has("after") ? rawParam(search, "after") : undefined) ?? utf8ByteString(""),
    Limit: limitOf(query.get("limit")),
  };
  if (args.Key === "" && !args.IsPrefix) throw missingKey();
  const reply = await context.rpc.call(coordinationLocks, args, request.signal).catch(rethrowRefusal);
  return jsonResponse(request, locksJson.json(reply.Locks ?? []), {
    ...readHeaders(reply),
    ...(reply.Next === "" ? {} : { "X-Proconsul-Next": escapeCursor(reply.Next) }),
  });
}

function parseTarget(request: RoutedRequest): { readonly Key: ByteString; readonly Session: string } {
  return { Key: decodePath(request.rest), Session: request.query.get("session") };
}

async function claim(request: RoutedRequest, context: HttpContext): Promise<HttpResponse> {
  const WaitMs = request.query.has("wait") ? parseWaitMs(request.query, "wait") : 0;
  const { Item, StatusIndex } = await coordinate(request, context, {
    ...parseTarget(request),
    Op: "claim",
    WaitMs,
  });
  if (Item === null) return jsonResponse(request, "[]");
  return jsonResponse(request, `[${DirEntry.json(Item)}]`, indexHeader(StatusIndex));
}

function finish(Op: "ack" | "release"): Route["handle"] {
  return async (request, context) =>
    statusResponse(request, await coordinate(request, context, { ...parseTarget(request), Op }));
}

/** With an idempotency key, deletes the item in a transaction, which leaves a receipt. */
async function acknowledge(request: RoutedRequest, context: HttpContext): Promise<HttpResponse> {
  const IdempotencyKey = parseIdempotencyKey(request);
  const DirEnt = DirEntry.make(parseTarget(request));
  if (IdempotencyKey !== "" && DirEnt.Session !== "") {
    const args = TxnRequest.make({
      Datacenter: datacenterOf(request, context),
      Ops: ["check-session", "delete"].map((Verb) => TxnOp.make({ KV: TxnKVOp.make({ Verb, DirEnt }) })),
      Token: tokenOf(request),
      IdempotencyKey,
    });
    const { Errors, Index } = await context.rpc.call(txnApplyExtended, args).catch(rethrowRefusal);
    if (Errors === null) return jsonResponse(request, "true", indexHeader(Index));
  }
  // Also follows a rollback, so that refusals are the same with and without a key.
  return finish("ack")(request, context);
}

async function arrive(request: RoutedRequest, context: HttpContext): Promise<HttpResponse> {
  const { query } = request;
  const respondMs = query.has("wait") ? parseWaitMs(query, "wait") : undefined;
  const fields = {
    ...parseTarget(request),
    Op: "arrive",
    Mode: "barrier",
    Limit: parsePositive(query, "count"),
    Round: query.has("round") ? parsePositive(query, "round") : 1,
    WaitMs: query.has("queue") ? parseWaitMs(query, "queue") : (respondMs ?? defaultBarrierWaitMs),
    respondMs: respondMs ?? Infinity,
  } as const;
  checkKeyName(fields.Key, context);
  return statusResponse(request, await coordinate(request, context, fields));
}

export const coordinationRoutes: readonly Route[] = routesOf(coordinationApi, {
  "/v1/locks/{key}": { GET: listLocks },
  "/v1/queue/claim/{key}": { PUT: claim },
  "/v1/queue/ack/{key}": { PUT: acknowledge },
  "/v1/queue/release/{key}": { PUT: finish("release") },
  "/v1/barrier/{key}": { PUT: arrive },
});
