/** `/v1/connect/ca/…` and `/v1/agent/connect/ca/…`. Source: Consul's HTTP API. */
import * as codes from "../../domain/errors/codes.ts";
import { hasCode } from "../../domain/errors/match.ts";
import { requireOn } from "../../acl/qualified-permissions.ts";
import type { Agent } from "../../agent/agent.ts";
import { qualify } from "../../domain/qualified-name.ts";
import { parseGoBool } from "../../lib/go/bool.ts";
import { requestAuthorizer } from "../agent/agent-acl.ts";
import { dayMs } from "../../domain/certificate-expiry.ts";
import { millisecondNs } from "../../lib/duration.ts";
import { agentCaApi, caApi } from "../../wire/api/connect-ca.ts";
import { PeeringReadRequest, TrustBundleListRequest } from "../../wire/peering/requests.ts";
import { isPeeringUnavailable } from "../../wire/peering/unavailable.ts";
import { PeeringTrustBundle } from "../../wire/peering/structs.ts";
import { connectCaRootsCache, trustBundleCache, trustBundlesCache } from "../../wire/rpc/cache-types.ts";
import * as methods from "../../wire/rpc/connect-ca-methods.ts";
import { asObject, list } from "../../wire/schema/collections.ts";
import { fromJsonValue } from "../../wire/schema/struct.ts";
import { DCSpecificRequest } from "../../wire/structs/common.ts";
import {
  CaConfiguration,
  CaRequest,
  CaRootList,
  type IndexedCaRoots,
  IssuedCert,
} from "../../wire/structs/connect-ca.ts";
import { cacheHeaders } from "../cache-headers.ts";
import { callServer } from "../catalog/discovery.ts";
import { agentNamespace } from "../namespaces/agent-namespace.ts";
import { readHeaders } from "../read-headers.ts";
import { datacenterOf, readParams, tokenOf, waitParams } from "../read-params.ts";
import { pathSuffix } from "../request-fields.ts";
import { jsonResponse, parseJson, plainResponse, renderJson } from "../respond.ts";
import { routesOf } from "../table-routes.ts";
import { HttpError, type HttpContext, type HttpResponse, type Route, type RoutedRequest } from "../types.ts";

function renderRoots(reply: IndexedCaRoots, nowMs: number): string {
  const Roots = reply.Roots?.map((root) => ({
    ...root,
    DaysRemaining: root.NotAfter === null ? null : Math.floor((root.NotAfter - nowMs) / dayMs),
  }));
  return renderJson(CaRootList, { ...reply, Roots: Roots ?? null });
}

async function roots(agent: Agent, request: RoutedRequest, context: HttpContext): Promise<HttpResponse> {
  const args = DCSpecificRequest.make(readParams(request, context));
  const isPem = pemWanted(request);
  const reply = await callServer(request, context, { method: methods.connectCaRoots, args });
  if (!isPem) return jsonResponse(request, renderRoots(reply, agent.clock.wallMs()), readHeaders(reply));
  const certificates = (reply.Roots ?? []).flatMap((root) => [
    root.RootCert,
    ...(root.IntermediateCerts ?? []),
  ]);
  const headers = { ...readHeaders(reply), "Content-Type": "application/pem-certificate-chain" };
  return { status: 200, headers, body: certificates.join("") };
}

function pemWanted({ query }: RoutedRequest): boolean {
  const text = query.get("pem");
  const isPem = text === "" ? false : parseGoBool(text);
  if (isPem !== undefined) return isPem;
  throw new HttpError(400, "The 'pem' query parameter must be a boolean value");
}

async function configure(request: RoutedRequest, context: HttpContext): Promise<HttpResponse> {
  const args = CaRequest.make({
    Datacenter: datacenterOf(request, context),
    Config: fromJsonValue(
      CaConfiguration,
      asObject(parseJson(await request.body()), "", "structs.CAConfiguration"),
    ),
    Token: tokenOf(request),
  });
  try {
    await context.rpc.call(methods.connectCaConfigurationSet, args);
  } catch (error) {
    if (!hasCode(error, codes.readOnlyState)) throw error;
    const text = "Provider State is read-only. It must be omitted or identical to the current value";
    throw new HttpError(400, text);
  }
  return plainResponse(200, "");
}

/** Returns the CA routes. The routes under `/v1/agent` are served from the agent cache. */
export function createConnectCaRoutes(agent: Agent): readonly Route[] {
  return [
    ...routesOf(caApi, {
      "/v1/connect/ca/roots": { GET: (request, context) => roots(agent, request, context) },
      "/v1/connect/ca/configuration": { PUT: configure },
    }),
    ...routesOf(agentCaApi, {
      "/v1/agent/connect/ca/roots": { GET: (request, context) => cachedRoots(agent, request, context) },
      "/v1/agent/connect/ca/peer/{name}": { GET: (request, context) => peerTrust(agent, request, context) },
      "/v1/agent/connect/ca/callers/{service}": {
        GET: (request, context) => callersTrust(agent, request, context),
      },
      "/v1/agent/connect/ca/leaf/{service}": { GET: (request, context) => leaf(agent, request, context) },
    }),
  ];
}

async function cachedRoots(
  agent: Agent,
  request: RoutedRequest,
  context: HttpContext,
): Promise<HttpResponse> {
  const args = DCSpecificRequest.make(readParams(request, context));
  const { reply, isHit, ageMs } = await agent.cache.get(connectCaRootsCache, args, request.signal);
  const headers = { ...readHeaders(reply), ...cacheHeaders(isHit, ageMs) };
  return jsonResponse(request, renderRoots(reply, agent.clock.wallMs()), headers);
}

async function peerTrust(agent: Agent, request: RoutedRequest, context: HttpContext): Promise<HttpResponse> {
  const Name = pathSuffix(request);
  const args = PeeringReadRequest.make({ ...readParams(request, context), Name });
  const { reply, isHit, ageMs } = await agent.cache.get(trustBundleCache, args, request.signal);
  const headers = { ...readHeaders(reply), ...cacheHeaders(isHit, ageMs) };
  if (reply.Bundle === null) {
    throw new HttpError(
      404,
      `No peering named ${JSON.stringify(Name)}, or its trust bundle has not been received`,
      headers,
    );
  }
  return jsonResponse(request, renderJson(PeeringTrustBundle, reply.Bundle), headers);
}

const Bundles = list(PeeringTrustBundle);

/** Returns the trust bundles of peers that may call a service, or [] if peering is unavailable. */
async function callersTrust(
  agent: Agent,
  request: RoutedRequest,
  context: HttpContext,
): Promise<HttpResponse> {
  const ServiceName = pathSuffix(request);
  const args = TrustBundleListRequest.make({
    ...readParams(request, context),
    ServiceName,
    Namespace: await agentNamespace(agent, request),
  });
  try {
    const { reply, isHit, ageMs } = await agent.cache.get(trustBundlesCache, args, request.signal);
    const headers = { ...readHeaders(reply), ...cacheHeaders(isHit, ageMs) };
    return jsonResponse(request, renderJson(Bundles, reply.Bundles ?? []), headers);
  } catch (error) {
    if (isPeeringUnavailable(error)) return jsonResponse(request, "[]");
    throw error;
  }
}

async function leaf(agent: Agent, request: RoutedRequest, context: HttpContext): Promise<HttpResponse> {
  const service = pathSuffix(request);
  if (service === "") throw new HttpError(500, "URI must be either service, agent, server, or kind");

  const namespace = await agentNamespace(agent, request);
  // A cached leaf certificate includes its private key, so authorize every request.
  requireOn(await requestAuthorizer(agent, request), "service:write", qualify(namespace, service));

  const { MinQueryIndex, MaxQueryTime } = waitParams(request);
  const wanted = {
    subject: {
      kind: "service" as const,
      partition: "default",
      namespace: namespace || "default",
      datacenter: datacenterOf(request, context),
      service,
    },
    token: tokenOf(request),
    minIndex: MinQueryIndex,
    waitMs: MaxQueryTime / millisecondNs,
  };

  const { leaf: found, isHit, ageMs } = await agent.leaves.get(wanted, request.signal);
  // The token may have lost the right during the wait.
  requireOn(await requestAuthorizer(agent, request), "service:write", qualify(namespace, service));

  const headers = { "X-Consul-Index": String(found.ModifyIndex), ...cacheHeaders(isHit, ageMs) };
  return jsonResponse(request, renderJson(IssuedCert, found), headers);
}
