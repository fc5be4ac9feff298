/** `/v1/session/`. Messages, statuses and headers match Consul. */
import { missingUnitText } from "../../lib/duration.ts";
import { displayText } from "../../lib/bytes/byte-string.ts";
import { DecodeError } from "../../lib/errors.ts";
import { parseGoDuration } from "../../lib/go/duration.ts";
import { gossipCheckId } from "../../domain/well-known-names.ts";
import { sessionApi } from "../../wire/api/keys.ts";
import { RpcError } from "../../wire/rpc/method.ts";
import { sessionApply, sessionGet, sessionList, sessionNode, sessionRenew } from "../../wire/rpc/methods.ts";
import type { JsonObject, JsonValue } from "../../wire/schema/codec.ts";
import { asObject, list } from "../../wire/schema/collections.ts";
import { quoteJson } from "../../wire/schema/json-text.ts";
import { NodeSpecificRequest } from "../../wire/structs/common.ts";
import { Session, type IndexedSessions } from "../../wire/structs/session.ts";
import { readHeaders } from "../read-headers.ts";
import { datacenterOf, readParams, tokenOf } from "../read-params.ts";
import { jsonResponse, parseJson } from "../respond.ts";
import { routesOf } from "../table-routes.ts";
import {
  decodePath,
  HttpError,
  type HttpContext,
  type HttpResponse,
  type Route,
  type RoutedRequest,
} from "../types.ts";

const lockDelayNsDefault = 15e9;
/** A lock delay given as a number below this is in seconds, else in nanoseconds. */
const lockDelaySecondsMax = 1000;
const sessionsJson = list(Session);

async function create(request: RoutedRequest, context: HttpContext): Promise<HttpResponse> {
  const body = await request.body();
  const id = await context.rpc.call(sessionApply, {
    Datacenter: datacenterOf(request, context),
    Op: "create",
    Session: givenSession(body, context.nodeName),
    Token: tokenOf(request),
    Stamp: null,
  });
  return jsonResponse(request, `{"ID":${quoteJson(id)}}`);
}

/** Parses a session and applies defaults. Throws `HttpError` 400. */
function givenSession(body: Uint8Array, nodeName: string): Session {
  const defaults = Session.make({
    Node: nodeName,
    NodeChecks: [gossipCheckId],
    Checks: [gossipCheckId],
    LockDelay: lockDelayNsDefault,
    Behavior: "release",
  });
  if (body.length === 0) return withChecks(defaults);
  try {
    const json = parseJson(body);
    return withChecks(json === null ? defaults : merged(defaults, asObject(json, "", "structs.Session")));
  } catch (error) {
    if (error instanceof DecodeError) throw new HttpError(400, `Request decode failed: ${error.message}`);
    throw error;
  }
}

/** Fields in the body override the defaults. A null overrides only the check lists. */
function merged(defaults: Session, given: JsonObject): Session {
  const rest: Record<string, JsonValue> = {};
  const named = new Set<string>();
  let lockDelay = defaults.LockDelay;
  for (const [name, value] of Object.entries(given)) {
    const lower = name.toLowerCase();
    if (lower === "ttl" && typeof value === "number") throw new DecodeError(`TTL: ${missingUnitText(value)}`);
    if (lower === "lockdelay") lockDelay = value === null ? lockDelay : lockDelayNs(value);
    else if (value !== null || lower.endsWith("checks")) {
      rest[name] = value;
      named.add(lower);
    }
  }
  const parsed = Session.fromJson(rest, "");
  const known = Object.entries(parsed).filter(([name]) => named.has(name.toLowerCase()));
  return { ...defaults, ...(Object.fromEntries(known) as Partial<Session>), LockDelay: lockDelay };
}

function lockDelayNs(value: JsonValue): number {
  if (typeof value === "string") return Number(parseGoDuration(value));
  if (typeof value !== "number" && typeof value !== "bigint") return 0;
  const integral = Math.trunc(Number(value));
  return integral < lockDelaySecondsMax ? integral * 1e9 : integral;
}

/** `Checks` is the older name of `NodeChecks`: whichever was set decides, and an empty one means no checks. */
function withChecks(session: Session): Session {
  const old = session.Checks ?? [];
  if (old.length === 0) return { ...session, NodeChecks: [] };
  if (old.length === 1 && old[0] === gossipCheckId) return { ...session, Checks: null };
  return (session.NodeChecks ?? []).length === 0 ? { ...session, Checks: null } : session;
}

async function destroy(request: RoutedRequest, context: HttpContext): Promise<HttpResponse> {
  await context.rpc.call(sessionApply, {
    Datacenter: datacenterOf(request, context),
    Op: "destroy",
    Session: Session.make({ ID: named(request, "Missing session") }),
    Token: tokenOf(request),
    Stamp: null,
  });
  return jsonResponse(request, "true");
}

async function renew(request: RoutedRequest, context: HttpContext): Promise<HttpResponse> {
  const params = readParams(request, context);
  const id = named(request, "Missing session");
  const { Sessions } = await context.rpc.call(sessionRenew, { ...params, SessionID: id, Session: id });
  if (Sessions === null) throw new HttpError(404, `Session id '${id}' not found`);
  return jsonResponse(request, sessionsJson.json(Sessions));
}

function info(request: RoutedRequest, context: HttpContext): Promise<HttpResponse> {
  const params = readParams(request, context);
  const id = named(request, "Missing session");
  return respond(
    request,
    context.rpc.call(sessionGet, { ...params, SessionID: id, Session: id }, request.signal),
  );
}

function node(request: RoutedRequest, context: HttpContext): Promise<HttpResponse> {
  const params = readParams(request, context);
  const Node = named(request, "Missing node name");
  const args = NodeSpecificRequest.make({ ...params, Node });
  return respond(request, context.rpc.call(sessionNode, args, request.signal));
}

function all(request: RoutedRequest, context: HttpContext): Promise<HttpResponse> {
  const params = readParams(request, context);
  return respond(
    request,
    context.rpc.call(sessionList, { ...params, SessionID: "", Session: "" }, request.signal),
  );
}

/** Consul sends query headers with errors from these reads too. */
async function respond(request: RoutedRequest, reply: Promise<IndexedSessions>): Promise<HttpResponse> {
  try {
    const found = await reply;
    return jsonResponse(request, sessionsJson.json(found.Sessions ?? []), readHeaders(found));
  } catch (error) {
    if (!(error instanceof RpcError)) throw error;
    throw new HttpError(500, error.message, readHeaders({ Index: 0, KnownLeader: false, LastContact: 0 }));
  }
}

function named(request: RoutedRequest, missing: string): string {
  if (request.rest === "") throw new HttpError(400, missing);
  return displayText(decodePath(request.rest));
}

/** Converts a synchronous throw to a rejection, so that all errors take the same path. */
function settled(
  handle: (request: RoutedRequest, context: HttpContext) => Promise<HttpResponse>,
): Route["handle"] {
  return async (request, context) => handle(request, context);
}

export const sessionRoutes: readonly Route[] = routesOf(sessionApi, {
  "/v1/session/create": { PUT: create },
  "/v1/session/destroy/{id}": { PUT: destroy },
  "/v1/session/renew/{id}": { PUT: renew },
  "/v1/session/info/{id}": { GET: settled(info) },
  "/v1/session/node/{node}": { GET: settled(node) },
  "/v1/session/list": { GET: settled(all) },
});
