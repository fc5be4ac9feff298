/** `/v1/connect/intentions…`. Source: Consul's intentions_endpoint.go. */
import type { Agent } from "../../agent/agent.ts";
import { displayText } from "../../lib/bytes/byte-string.ts";
import { DecodeError, messageOf } from "../../lib/errors.ts";
import { quoteGo } from "../../lib/go/quote.ts";
import { intentionApi } from "../../wire/api/intentions.ts";
import { intentionMatchCache } from "../../wire/rpc/cache-types.ts";
import * as methods from "../../wire/rpc/intention-methods.ts";
import { list, map } from "../../wire/schema/collections.ts";
import { fromJsonValue } from "../../wire/schema/struct.ts";
import { CreatedId } from "../../wire/structs/common.ts";
import {
  Intention,
  IntentionListRequest,
  IntentionQueryCheckResponse,
  IntentionQueryRequest,
  IntentionRequest,
} from "../../wire/structs/intention.ts";
import { authorizeRoute } from "./connect-authorize.ts";
import { callCached, callServer, requiredPathName } from "../catalog/discovery.ts";
import { singleParam, parseIntentionParty } from "./intention-names.ts";
import { readHeaders } from "../read-headers.ts";
import { datacenterOf, readParams, tokenOf } from "../read-params.ts";
import { jsonResponse, metaHeaders, parseJson, renderJson } from "../respond.ts";
import { routesOf } from "../table-routes.ts";
import {
  decodePath,
  HttpError,
  type HttpContext,
  type HttpResponse,
  type Route,
  type RoutedRequest,
} from "../types.ts";

const Intentions = list(Intention);
const Matches = map(Intentions);

async function listAll(request: RoutedRequest, context: HttpContext): Promise<HttpResponse> {
  const args = IntentionListRequest.make(readParams(request, context));
  const reply = await callServer(request, context, { method: methods.intentionList, args });
  return jsonResponse(request, renderJson(Intentions, reply.Intentions ?? []), readHeaders(reply));
}

/** One intention, by its names or by its id. */
async function readOne(
  request: RoutedRequest,
  context: HttpContext,
  which: Partial<IntentionQueryRequest>,
): Promise<HttpResponse> {
  const args = IntentionQueryRequest.make(which);
  try {
    const reply = await callServer(request, context, { method: methods.intentionGet, args });
    const [found = Intention.zero] = reply.Intentions ?? [];
    return jsonResponse(request, renderJson(Intention, found), readHeaders(reply));
  } catch (error) {
    const reason = messageOf(error);
    if (reason.includes("Intention not found")) throw new HttpError(404, reason);
    if (reason.includes("UUID")) throw new HttpError(400, reason);
    throw error;
  }
}

function readExact(request: RoutedRequest, context: HttpContext): Promise<HttpResponse> {
  const params = readParams(request, context);
  const source = parseIntentionParty(singleParam(request, "source"), "source", { mayBePeer: true });
  const destination = parseIntentionParty(singleParam(request, "destination"), "destination", {
    mayBePeer: false,
  });
  const Exact = {
    ...exactNames,
    SourceName: source.name,
    SourcePeer: source.peer,
    DestinationName: destination.name,
  };
  return readOne(request, context, { ...params, Exact });
}

const exactNames = {
  SourceNS: "default",
  DestinationNS: "default",
  SourcePartition: "",
  DestinationPartition: "",
  SourcePeer: "",
  SourceSamenessGroup: "",
} as const;

/** Parses the source and destination of an intention to write or delete. */
function namesOf(request: RoutedRequest): Pick<Intention, "SourceName" | "DestinationName"> {
  const [SourceName = "", DestinationName = ""] = ["source", "destination"].map((parameter) => {
    const given = singleParam(request, parameter);
    if (given === "") throw new HttpError(500, `required query parameter '${parameter}' not set`);
    return parseIntentionParty(given, parameter, { mayBePeer: false }).name;
  });
  return { SourceName, DestinationName };
}

/** Parses an intention body. Throws `HttpError` with the given status and message prefix. */
async function parseIntention(
  request: RoutedRequest,
  { status, start }: { readonly status: number; readonly start: string },
): Promise<Intention> {
  try {
    return fromJsonValue(Intention, parseJson(await request.body()));
  } catch (error) {
    if (error instanceof DecodeError) throw new HttpError(status, `${start}: ${error.message}`);
    throw error;
  }
}

const undecoded = { status: 400, start: "Request decode failed" } as const;

/** Throws `HttpError` for non-default namespaces and partitions, which are Enterprise-only. */
function refuseScopes(given: Intention): void {
  const features = { NS: "Namespaces", Partition: "Partitions" } as const;
  for (const side of ["Source", "Destination"] as const) {
    for (const scope of ["Partition", "NS"] as const) {
      const value = given[`${side}${scope}`];
      if (value === "" || value.toLowerCase() === "default") continue;
      const what = `Invalid ${side}${scope}(${value})`;
      throw new HttpError(400, `${what}: ${features[scope]} is a Consul Enterprise feature`);
    }
  }
}

function apply(
  request: RoutedRequest,
  context: HttpContext,
  change: { readonly Op: string; readonly Intention: Intention },
): Promise<string> {
  const common = { Datacenter: datacenterOf(request, context), Token: tokenOf(request) };
  const args = IntentionRequest.make({ ...common, ...change });
  return context.rpc.call(methods.intentionApply, args, request.signal);
}

async function writeExact(request: RoutedRequest, context: HttpContext): Promise<HttpResponse> {
  const names = namesOf(request);
  const given = await parseIntention(request, undecoded);
  await apply(request, context, { Op: "upsert", Intention: { ...given, ID: "", ...names } });
  return jsonResponse(request, "true");
}

async function removeExact(request: RoutedRequest, context: HttpContext): Promise<HttpResponse> {
  await apply(request, context, { Op: "delete", Intention: Intention.make(namesOf(request)) });
  return jsonResponse(request, "true");
}

async function create(request: RoutedRequest, context: HttpContext): Promise<HttpResponse> {
  const given = await parseIntention(request, { status: 500, start: "Failed to decode request body" });
  refuseScopes(given);
  const ID = await apply(request, context, { Op: "create", Intention: given });
  return jsonResponse(request, renderJson(CreatedId, { ID }));
}

const idOf = (request: RoutedRequest): string => displayText(decodePath(request.rest));

async function replace(request: RoutedRequest, context: HttpContext): Promise<HttpResponse> {
  const given = await parseIntention(request, undecoded);
  refuseScopes(given);
  const ID = await apply(request, context, { Op: "update", Intention: { ...given, ID: idOf(request) } });
  return jsonResponse(request, renderJson(CreatedId, { ID }));
}

async function remove(request: RoutedRequest, context: HttpContext): Promise<HttpResponse> {
  await apply(request, context, { Op: "delete", Intention: Intention.make({ ID: idOf(request) }) });
  return jsonResponse(request, "true");
}

async function match(request: RoutedRequest, context: HttpContext): Promise<HttpResponse> {
  const params = readParams(request, context);
  const names = request.query.all("name");
  const by = singleParam(request, "by");
  if (by !== "source" && by !== "destination")
    throw new HttpError(500, "'by' parameter must be one of 'source' or 'destination'");
  if (names.length === 0) throw new HttpError(500, "required query parameter 'name' not set");
  const Entries = names.map((text) => {
    const { name } = parseIntentionParty(text, "name", { mayBePeer: false });
    return { Partition: "", Namespace: "default", Name: name };
  });
  const Match = { Type: by, Entries, WithSamenessGroups: false };
  const args = IntentionQueryRequest.make({ ...params, Match });
  const { reply, cacheHeaders } = await callCached(request, context, { type: intentionMatchCache, args });
  const found = Object.fromEntries(names.map((name, at) => [name, reply.Matches?.[at] ?? null]));
  return jsonResponse(request, renderJson(Matches, found), { ...metaHeaders(reply), ...cacheHeaders });
}

async function aboutGateway(request: RoutedRequest, context: HttpContext): Promise<HttpResponse> {
  const params = readParams(request, context);
  const Name = requiredPathName(request, "Missing gateway name");
  const Entries = [{ Partition: "", Namespace: "default", Name }];
  const Match = { Type: "destination", Entries, WithSamenessGroups: false };
  const args = IntentionQueryRequest.make({ ...params, Match });
  const reply = await callServer(request, context, { method: methods.internalGatewayIntentions, args });
  return jsonResponse(request, renderJson(Intentions, reply.Intentions ?? []), readHeaders(reply));
}

async function check(request: RoutedRequest, context: HttpContext): Promise<HttpResponse> {
  const params = readParams(request, context);
  const SourceType = request.query.get("source-type") || "consul";
  const [SourceName = "", DestinationName = ""] = ["source", "destination"].map(
    (parameter) => parseIntentionParty(singleParam(request, parameter), parameter, { mayBePeer: false }).name,
  );
  if (SourceType !== "consul") throw new HttpError(500, `unsupported SourceType: ${quoteGo(SourceType)}`);
  const { SourcePeer: _, SourceSamenessGroup: __, ...names } = exactNames;
  const Check = { ...names, SourceName, DestinationName, SourceType };
  const args = IntentionQueryRequest.make({ ...params, Check });
  const reply = await context.rpc.call(methods.intentionCheck, args, request.signal);
  return jsonResponse(request, renderJson(IntentionQueryCheckResponse, reply));
}

export function createIntentionRoutes(agent: Agent): readonly Route[] {
  return routesOf(intentionApi, {
    "/v1/connect/intentions": { GET: listAll, POST: create },
    "/v1/connect/intentions/exact": { GET: readExact, PUT: writeExact, DELETE: removeExact },
    "/v1/connect/intentions/match": { GET: match },
    "/v1/connect/intentions/check": { GET: check },
    "/v1/connect/intentions/{id}": {
      GET: (request, context) =>
        readOne(request, context, { ...readParams(request, context), IntentionID: idOf(request) }),
      PUT: replace,
      DELETE: remove,
    },
    "/v1/internal/ui/gateway-intentions/{gateway}": { GET: aboutGateway },
    "/v1/agent/connect/authorize": { POST: authorizeRoute(agent) },
  });
}
