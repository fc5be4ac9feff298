/** `/v1/event`: fires user events and lists received ones. */
import { millisecondNs } from "../../lib/duration.ts";
import { pauseOrChange } from "../../lib/async/pause.ts";
import type { Agent } from "../../agent/agent.ts";
import { eventApi } from "../../wire/api/agent.ts";
import type { Infer } from "../../wire/schema/codec.ts";
import { list } from "../../wire/schema/collections.ts";
import { PermissionDeniedError } from "../../wire/rpc/method.ts";
import { UserEvent } from "../../wire/structs/gossip.ts";
import { pathSuffix } from "../request-fields.ts";
import { requestAuthorizer, readableRows } from "./agent-acl.ts";
import { datacenterOf, waitParams, tokenOf } from "../read-params.ts";
import { jsonResponse } from "../respond.ts";
import { routesOf } from "../table-routes.ts";
import { HttpError, type HttpContext, type HttpResponse, type Route, type RoutedRequest } from "../types.ts";

/** Limit on the request body. Gossip itself carries only much smaller payloads. */
const payloadBytesMax = 512 * 1024;
const waitMaxMs = 600_000;

export function userEventJson(event: Infer<typeof UserEvent>): string {
  return UserEvent.json(event);
}

/** Creates the `/v1/event` routes. */
export function createEventRoutes(agent: Agent): readonly Route[] {
  return routesOf(eventApi, {
    "/v1/event/fire/{name}": { PUT: (request, context) => fire(agent, request, context) },
    "/v1/event/list": { GET: (request) => listEvents(agent, request) },
  });
}

async function fire(agent: Agent, request: RoutedRequest, context: HttpContext): Promise<HttpResponse> {
  const name = pathSuffix(request);
  if (name === "") throw new HttpError(400, "Missing name");
  const payload = await request.body(payloadBytesMax);
  const wanted = {
    Name: name,
    Payload: payload.length === 0 ? null : payload,
    NodeFilter: request.query.get("node"),
    ServiceFilter: request.query.get("service"),
    TagFilter: request.query.get("tag"),
  };
  const target = { datacenter: datacenterOf(request, context), token: tokenOf(request) };
  try {
    return jsonResponse(request, UserEvent.json(await agent.events.fire(wanted, target)));
  } catch (error) {
    // Omit which permission is missing, as Consul does on this endpoint.
    if (error instanceof PermissionDeniedError) throw new PermissionDeniedError();
    throw error;
  }
}

/** The index identifies the last event and is not monotonic, so a query blocks only while it is equal. */
async function listEvents(agent: Agent, request: RoutedRequest): Promise<HttpResponse> {
  const requestedWaitMs = waitParams(request).MaxQueryTime / millisecondNs;
  const knownText = request.query.get("index");
  const known = knownText === "" ? 0n : BigInt(knownText);
  const deadlineMs =
    agent.clock.monotonicMs() + (requestedWaitMs > 0 ? Math.min(requestedWaitMs, waitMaxMs) : waitMaxMs);

  for (;;) {
    // Await only here, so no event is missed between listing and watching.
    const callerAuthorizer = await requestAuthorizer(agent, request);
    const received = agent.events.list(request.query.get("name"));
    const { rows: events, headers } = readableRows(request, callerAuthorizer, {
      all: received,
      may: (authorizer, { Name }) => authorizer.may("event:read", Name),
    });

    const index = agent.events.indexOf(events);
    const leftMs = deadlineMs - agent.clock.monotonicMs();
    if (known === 0n || index !== known || leftMs <= 0 || request.signal.aborted) {
      return jsonResponse(request, list(UserEvent).json(events), {
        "X-Consul-Index": String(index),
        ...headers,
      });
    }

    await pauseOrChange((wake) => agent.events.watch(wake), {
      clock: agent.clock,
      delayMs: leftMs,
      signal: request.signal,
    });
  }
}
