/** `/v1/session/`. Messages, statuses and headers match Consul. */
import { missingUnitText } from "../../lib/duration.ts";
import { DecodeError } from "../../lib/errors.ts";
import { parseGoDuration } from "../../lib/go/duration.ts";
import { gossipCheckId } from "../../domain/well-known-names.ts";
import { sessionApi } from "../../wire/api/keys.ts";
import type { JsonObject, JsonValue } from "../../wire/schema/codec.ts";
import { asObject } from "../../wire/schema/collections.ts";
import { Session, type SessionRequest, type SessionSpecificRequest } from "../../wire/sessions/structs.ts";
import { requiredPathName } from "../catalog/discovery.ts";
import { Addressed, takeNamespace } from "../namespaces/tenancy.ts";
import { readParams } from "../read-params.ts";
import { parseJson } from "../respond.ts";
import { routesOf } from "../table-routes.ts";
import type { HttpContext, Route, RoutedRequest } from "../types.ts";

const lockDelayNsDefault = 15e9;
/** A lock delay given as a number below this is in seconds, else in nanoseconds. */
const lockDelaySecondsMax = 1000;

async function parseCreation(
  request: RoutedRequest,
  { nodeName }: HttpContext,
): Promise<Addressed<Partial<SessionRequest>>> {
  const body = await request.body();
  const given = body.length === 0 ? new Addressed(request, null) : takeNamespace(request, parseJson(body));
  return given.map((json) => ({ Op: "create", Session: givenSession(json, nodeName) }));
}

/** Parses a session and applies defaults. Throws `DecodeError`. */
function givenSession(json: JsonValue, nodeName: string): Session {
  const defaults = Session.make({
    Node: nodeName,
    NodeChecks: [gossipCheckId],
    Checks: [gossipCheckId],
    LockDelay: lockDelayNsDefault,
    Behavior: "release",
  });
  return withChecks(json === null ? defaults : merged(defaults, asObject(json, "", "structs.Session")));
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

function parseRenewal(request: RoutedRequest, context: HttpContext): SessionSpecificRequest {
  const params = readParams(request, context);
  const id = requiredPathName(request, "Missing session");
  return { ...params, SessionID: id, Session: id };
}

export const sessionRoutes: readonly Route[] = routesOf(sessionApi, {
  "/v1/session/create": { PUT: { parse: parseCreation } },
  "/v1/session/renew/{id}": { PUT: { parse: parseRenewal } },
});
