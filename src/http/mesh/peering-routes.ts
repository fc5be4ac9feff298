/** `/v1/peering…`, and the lists of exported and imported services. Source: Consul's peering_endpoint.go. */
import { displayText } from "../../lib/bytes/byte-string.ts";
import { DecodeError } from "../../lib/errors.ts";
import { quoteGo } from "../../lib/go/quote.ts";
import { peeringStateName } from "../../domain/peering-state.ts";
import { PeeringResponse, peeringApi } from "../../wire/api/peerings.ts";
import * as requests from "../../wire/peering/requests.ts";
import { StreamStatus, type Peering } from "../../wire/peering/structs.ts";
import * as methods from "../../wire/rpc/peering-methods.ts";
import { list } from "../../wire/schema/collections.ts";
import { fromJsonValue, type StructCodec } from "../../wire/schema/struct.ts";
import { resolvedExports, resolvedImports } from "../../wire/rpc/shared-service-methods.ts";
import { DCSpecificRequest } from "../../wire/structs/common.ts";
import { ImportedService, ResolvedExportedService } from "../../wire/structs/shared-services.ts";
import { callServer } from "../catalog/discovery.ts";
import { assertKnownFields } from "../known-fields.ts";
import { readHeaders } from "../read-headers.ts";
import { readParams, tokenOf, type ReadParams } from "../read-params.ts";
import { jsonResponse, metaHeaders, parseJson, plainResponse, renderJson } from "../respond.ts";
import { routesOf } from "../table-routes.ts";
import {
  decodePath,
  HttpError,
  type HttpContext,
  type HttpResponse,
  type Route,
  type RoutedRequest,
} from "../types.ts";

async function generateToken(request: RoutedRequest, context: HttpContext): Promise<HttpResponse> {
  const given = await bodyOf(request, requests.GenerateTokenRequest);
  if (given.PeerName === "")
    throw new HttpError(400, "PeerName is required in the payload when generating a new peering token.");
  const args = { ...given, Token: tokenOf(request) };
  const reply = await context.rpc.call(methods.peeringGenerateToken, args, request.signal);
  return jsonResponse(request, renderJson(requests.GenerateTokenResponse, reply));
}

async function establish(request: RoutedRequest, context: HttpContext): Promise<HttpResponse> {
  const given = await bodyOf(request, requests.EstablishRequest);
  for (const name of ["PeerName", "PeeringToken"] as const)
    if (given[name] === "")
      throw new HttpError(400, `${name} is required in the payload when establishing a peering.`);
  const args = { ...given, Token: tokenOf(request) };
  const reply = await context.rpc.call(methods.peeringEstablish, args, request.signal);
  return jsonResponse(request, renderJson(requests.PeeringDone, reply));
}

/** Throws `HttpError` 400. */
async function bodyOf<T>(request: RoutedRequest, struct: StructCodec<T>): Promise<T> {
  try {
    const json = parseJson(await request.body());
    assertKnownFields(json, { names: struct.fieldNames.filter((name) => name !== "Token") });
    return fromJsonValue(struct, json);
  } catch (error) {
    if (error instanceof DecodeError) throw new HttpError(400, `Body decoding failed: ${error.message}`);
    throw error;
  }
}

async function read(request: RoutedRequest, context: HttpContext): Promise<HttpResponse> {
  const Name = nameOf(request);
  const args = requests.PeeringReadRequest.make({ ...leaderParams(request, context), Name });
  const reply = await context.rpc.call(methods.peeringRead, args, request.signal);
  if (reply.Peering === null) throw new HttpError(404, `Peering not found for ${quoteGo(Name)}`);
  return jsonResponse(request, renderJson(PeeringResponse, shown(reply.Peering)), readHeaders(reply));
}

async function remove(request: RoutedRequest, context: HttpContext): Promise<HttpResponse> {
  const args = requests.PeeringDeleteRequest.make({ Name: nameOf(request), Token: tokenOf(request) });
  await context.rpc.call(methods.peeringDelete, args, request.signal);
  return plainResponse(200, "");
}

async function readAll(request: RoutedRequest, context: HttpContext): Promise<HttpResponse> {
  const args = requests.PeeringListRequest.make(leaderParams(request, context));
  const reply = await context.rpc.call(methods.peeringList, args, request.signal);
  const links = (reply.Peerings ?? []).map(shown);
  return jsonResponse(request, renderJson(list(PeeringResponse), links), readHeaders(reply));
}

async function listExported(request: RoutedRequest, context: HttpContext): Promise<HttpResponse> {
  const args = DCSpecificRequest.make(readParams(request, context));
  const reply = await callServer(request, context, { method: resolvedExports, args });
  return jsonResponse(
    request,
    renderJson(list(ResolvedExportedService), reply.Services ?? []),
    metaHeaders(reply),
  );
}

async function listImported(request: RoutedRequest, context: HttpContext): Promise<HttpResponse> {
  const args = DCSpecificRequest.make(readParams(request, context));
  const reply = await callServer(request, context, { method: resolvedImports, args });
  return jsonResponse(request, renderJson(list(ImportedService), reply.Services ?? []), metaHeaders(reply));
}

function nameOf({ rest }: RoutedRequest): string {
  const name = displayText(decodePath(rest));
  if (name === "") throw new HttpError(400, "Must specify a name to fetch.");
  return name;
}

/** Forces a leader read: only the leader knows the stream status. `?dc` is ignored, since peerings are local. */
function leaderParams(request: RoutedRequest, context: HttpContext): Omit<ReadParams, "Datacenter"> {
  const { Datacenter: _, ...params } = readParams(request, context);
  return { ...params, AllowStale: false };
}

function shown(peering: Peering): PeeringResponse {
  return PeeringResponse.make({
    ...peering,
    State: peeringStateName(peering.State),
    StreamStatus: peering.StreamStatus ?? StreamStatus.zero,
    Remote: peering.Remote ?? PeeringResponse.zero.Remote,
  });
}

export const peeringRoutes: readonly Route[] = routesOf(peeringApi, {
  "/v1/peering/token": { POST: generateToken },
  "/v1/peering/establish": { POST: establish },
  "/v1/peering/{name}": { GET: read, DELETE: remove },
  "/v1/peerings": { GET: readAll },
  "/v1/exported-services": { GET: listExported },
  "/v1/imported-services": { GET: listImported },
});
