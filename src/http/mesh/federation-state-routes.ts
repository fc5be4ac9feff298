/** `/v1/internal/federation-state…`. Source: Consul's HTTP API. */
import { federationStatesApi } from "../../wire/api/federation-states.ts";
import {
  federationStateGateways,
  federationStateGet,
  federationStateList,
} from "../../wire/rpc/federation-state-methods.ts";
import { list, map } from "../../wire/schema/collections.ts";
import { CheckServiceNode } from "../../wire/structs/catalog.ts";
import { DCSpecificRequest } from "../../wire/structs/common.ts";
import {
  FederationState,
  FederationStateHttpResponse,
  FederationStateQuery,
} from "../../wire/structs/federation-state.ts";
import { callServer, requiredPathName } from "../catalog/discovery.ts";
import { readHeaders } from "../read-headers.ts";
import { readParams } from "../read-params.ts";
import { jsonResponse, plainResponse, renderJson } from "../respond.ts";
import { routesOf } from "../table-routes.ts";
import type { HttpContext, HttpResponse, Route, RoutedRequest } from "../types.ts";

const FederationStates = list(FederationState);
const Gateways = map(list(CheckServiceNode));

async function all(request: RoutedRequest, context: HttpContext): Promise<HttpResponse> {
  const args = DCSpecificRequest.make(readParams(request, context));
  const reply = await callServer(request, context, { method: federationStateList, args });
  return jsonResponse(request, renderJson(FederationStates, reply.States ?? []), readHeaders(reply));
}

async function gateways(request: RoutedRequest, context: HttpContext): Promise<HttpResponse> {
  const args = DCSpecificRequest.make(readParams(request, context));
  const reply = await callServer(request, context, { method: federationStateGateways, args });
  return jsonResponse(request, renderJson(Gateways, reply.DatacenterNodes ?? {}), readHeaders(reply));
}

async function one(request: RoutedRequest, context: HttpContext): Promise<HttpResponse> {
  const Datacenter = requiredPathName(request, "Missing datacenter name");
  const params = readParams(request, context);
  const args = FederationStateQuery.make({ ...params, TargetDatacenter: params.Datacenter, Datacenter });
  const reply = await callServer(request, context, { method: federationStateGet, args });
  if (reply.State === null) return plainResponse(404, "");
  const response = FederationStateHttpResponse.make({ ...reply, ConsistencyLevel: "" });
  return jsonResponse(request, renderJson(FederationStateHttpResponse, response), readHeaders(reply));
}

export const federationStateRoutes: readonly Route[] = routesOf(federationStatesApi, {
  "/v1/internal/federation-states": { GET: all },
  "/v1/internal/federation-states/mesh-gateways": { GET: gateways },
  "/v1/internal/federation-state/{datacenter}": { GET: one },
});
