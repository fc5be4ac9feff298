/** `/v1/connect/intentions…`. Source: Consul's intentions_endpoint.go. */

import { withStatus } from "../errors/status.ts";
import * as codes from "../../domain/errors/codes.ts";
import type { Agent } from "../../agent/agent.ts";
import { foldNamespace, partitionProblem } from "../../domain/namespaces.ts";
import { quoteGo } from "../../lib/go/quote.ts";
import { intentionApi } from "../../wire/api/intentions.ts";
import { intentionMatchCache } from "../../wire/rpc/cache-types.ts";
import * as methods from "../../wire/rpc/intention-methods.ts";
import type { JsonValue } from "../../wire/schema/codec.ts";
import { list, map } from "../../wire/schema/collections.ts";
import { fromJsonValue } from "../../wire/schema/struct.ts";
import { Intention, IntentionQueryRequest, type IntentionRequest } from "../../wire/structs/intention.ts";
import { takeWildcard } from "../namespaces/tenancy.ts";
import { parseBody, pathSuffix } from "../request-fields.ts";
import { authorizeRoute } from "./connect-authorize.ts";
import { callCached, callServer, requiredPathName } from "../catalog/discovery.ts";
import { type IntentionParty, parseIntentionParty, singleParam } from "./intention-names.ts";
import { readHeaders } from "../read-headers.ts";
import { readParams } from "../read-params.ts";
import { metaHeaders, parseJson, valueResponse } from "../respond.ts";
import { routesOf } from "../table-routes.ts";
import { HttpError, type HttpContext, type HttpResponse, type Route, type RoutedRequest } from "../types.ts";

const Intentions = list(Intention);
const Matches = map(Intentions);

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
    return valueResponse(request, [Intention, found], readHeaders(reply));
  } catch (error) {
    throw withStatus(error, [codes.intentionNotFound, codes.invalidUuid]);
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
    SourceNS: source.namespace,
    DestinationNS: destination.namespace,
    SourcePeer: source.peer,
    DestinationName: destination.name,
  };
  return readOne(request, context, { ...params, Exact });
}

const exactNames = {
  SourcePartition: "",
  DestinationPartition: "",
  SourcePeer: "",
  SourceSamenessGroup: "",
} as const;

type Names = Pick<Intention, "SourceNS" | "SourceName" | "DestinationNS" | "DestinationName">;

function parseNames(request: RoutedRequest): Names {
  const party = (parameter: string): IntentionParty =>
    parseIntentionParty(singleParam(request, parameter), parameter, { mayBePeer: false });
  const [source, destination] = [party("source"), party("destination")];
  return {
    SourceNS: source.namespace,
    SourceName: source.name,
    DestinationNS: destination.namespace,
    DestinationName: destination.name,
  };
}

/** Parses the source and destination of an intention to write or delete. */
function namesOf(request: RoutedRequest): Names {
  for (const parameter of ["source", "destination"]) {
    if (singleParam(request, parameter) === "") {
      throw new HttpError(500, `required query parameter '${parameter}' not set`);
    }
  }
  return parseNames(request);
}

const decodeIntention = (json: JsonValue): Intention => fromJsonValue(Intention, json);

type Change = Pick<IntentionRequest, "Op" | "Intention" | "Namespaces">;

/** Throws `HttpError` for a partition other than the default one. */
function changeOf(Op: string, given: Intention): Change {
  const problem = partitionProblem(given.SourcePartition) ?? partitionProblem(given.DestinationPartition);
  if (problem !== undefined) throw new HttpError(400, problem);
  return {
    Op,
    Intention: given,
    Namespaces: foldNamespace(given.SourceNS) + foldNamespace(given.DestinationNS) !== "",
  };
}

async function parseUpsert(request: RoutedRequest): Promise<Change> {
  const names = namesOf(request);
  const given = decodeIntention(parseJson(await request.body()));
  return changeOf("upsert", { ...given, ID: "", ...names });
}

function parseDeletion(request: RoutedRequest): Change {
  return changeOf("delete", Intention.make(namesOf(request)));
}

async function parseCreation(request: RoutedRequest): Promise<Change> {
  const given = await parseBody(request, decodeIntention, {
    status: 500,
    prefix: "Failed to decode request body",
  });

  return changeOf("create", given);
}

async function parseUpdate(request: RoutedRequest): Promise<Change> {
  const given = decodeIntention(parseJson(await request.body()));

  return changeOf("update", { ...given, ID: pathSuffix(request) });
}

async function match(request: RoutedRequest, context: HttpContext): Promise<HttpResponse> {
  const params = readParams(request, context);
  const names = request.query.all("name");
  const by = singleParam(request, "by");
  if (by !== "source" && by !== "destination") {
    throw new HttpError(500, "'by' parameter must be one of 'source' or 'destination'");
  }
  if (names.length === 0) throw new HttpError(500, "required query parameter 'name' not set");
  const Entries = names.map((text) => {
    const { name, namespace } = parseIntentionParty(text, "name", { mayBePeer: false });
    return { Partition: "", Namespace: namespace, Name: name };
  });
  const Match = { Type: by, Entries, WithSamenessGroups: false };
  const args = IntentionQueryRequest.make({ ...params, Match });
  const { reply, cacheHeaders } = await callCached(request, context, { type: intentionMatchCache, args });
  const found = Object.fromEntries(names.map((name, at) => [name, reply.Matches?.[at] ?? null]));
  return valueResponse(request, [Matches, found], { ...metaHeaders(reply), ...cacheHeaders });
}

function parseGateway(request: RoutedRequest): Partial<IntentionQueryRequest> {
  const Entries = [
    { Partition: "", Namespace: "default", Name: requiredPathName(request, "Missing gateway name") },
  ];
  return { Match: { Type: "destination", Entries, WithSamenessGroups: false } };
}

function parseCheck(request: RoutedRequest): Partial<IntentionQueryRequest> {
  const SourceType = request.query.get("source-type") || "consul";
  const given = parseNames(request);
  if (SourceType !== "consul") throw new HttpError(500, `unsupported SourceType: ${quoteGo(SourceType)}`);
  const { SourcePeer: _, SourceSamenessGroup: __, ...names } = exactNames;
  return { Check: { ...names, ...given, SourceType } };
}

export function createIntentionRoutes(agent: Agent): readonly Route[] {
  return routesOf(intentionApi, {
    "/v1/connect/intentions": {
      GET: { parse: (request) => takeWildcard(request).map((AllNamespaces) => ({ AllNamespaces })) },
      POST: { parse: parseCreation },
    },
    "/v1/connect/intentions/exact": {
      GET: readExact,
      PUT: { parse: parseUpsert },
      DELETE: { parse: parseDeletion },
    },
    "/v1/connect/intentions/match": { GET: match },
    "/v1/connect/intentions/check": { GET: { parse: parseCheck } },
    "/v1/connect/intentions/{id}": {
      GET: (request, context) =>
        readOne(request, context, { ...readParams(request, context), IntentionID: pathSuffix(request) }),
      PUT: { parse: parseUpdate },
    },
    "/v1/internal/ui/gateway-intentions/{gateway}": { GET: { parse: parseGateway } },
    "/v1/agent/connect/authorize": { POST: authorizeRoute(agent) },
  });
}
