/** `/v1/locks/` and `/v1/barrier/`. */
import { coordinationApi } from "../../wire/api/locks.ts";
import { coordinationLocks } from "../../wire/locks/methods.ts";
import { list } from "../../wire/schema/collections.ts";
import { LockState } from "../../wire/locks/structs.ts";
import { checkKeyName, refuseConflicts } from "../kv/kv-params.ts";
import { routesOf } from "../table-routes.ts";
import type { HttpContext, HttpResponse, Route, RoutedRequest } from "../types.ts";
import {
  coordinate,
  pageResponse,
  parseListing,
  parsePositive,
  parseTarget,
  parseWaitMs,
  rethrowRefusal,
  statusResponse,
} from "./requests.ts";

const locksJson = list(LockState);
const defaultBarrierWaitMs = 300_000;

async function listLocks(request: RoutedRequest, context: HttpContext): Promise<HttpResponse> {
  refuseConflicts(request, ["recurse", "session"]);
  const args = {
    ...parseListing(request, context, request.query.has("recurse")),
    Session: request.query.get("session"),
  };
  const reply = await context.rpc.call(coordinationLocks, args, request.signal).catch(rethrowRefusal);
  return pageResponse(request, locksJson.json(reply.Locks ?? []), reply);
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
  "/v1/barrier/{key}": { PUT: arrive },
});
