/** `/v1/health/…`. Source: Consul's HTTP API. */
import { healthApi } from "../../wire/api/catalog.ts";
import { healthServicesCache } from "../../wire/rpc/cache-types.ts";
import type { ByteString } from "../../lib/bytes/byte-string.ts";
import * as methods from "../../wire/rpc/methods.ts";
import {
  CheckServiceNode,
  ChecksInStateRequest,
  HealthCheck,
  ServiceSpecificRequest,
  TimedCheckServiceNode,
  TimedHealthCheck,
  type IndexedHealthChecks,
} from "../../wire/structs/catalog.ts";
import { NodeSpecificRequest } from "../../wire/structs/common.ts";
import {
  callCached,
  callServer,
  metaFilters,
  requiredPathName,
  peerOf,
  serviceArgs,
  sourceOf,
} from "./discovery.ts";
import { withLists, withTags } from "../../wire/summaries/lists.ts";
import { usableInstances } from "../../wire/summaries/healthy.ts";
import { floorHeader } from "./floor-header.ts";
import { cursorOf } from "../paging.ts";
import { listResponse } from "../list-response.ts";
import { readParams } from "../read-params.ts";
import { metaHeaders } from "../respond.ts";
import { routesOf } from "../table-routes.ts";
import { HttpError, type HttpContext, type HttpResponse, type Route, type RoutedRequest } from "../types.ts";

const trueTexts = ["", "1", "t", "T", "true", "TRUE", "True"];
const falseTexts = ["0", "f", "F", "false", "FALSE", "False"];

type InstanceKind = "service" | "connect" | "ingress";

async function state(request: RoutedRequest, context: HttpContext): Promise<HttpResponse> {
  const params = readParams(request, context);
  const args = ChecksInStateRequest.make({
    ...params,
    ...peerOf(request),
    State: requiredPathName(request, "Missing check state"),
    NodeMetaFilters: metaFilters(request),
    Source: sourceOf(request, context),
  });
  return checksResponse(
    request,
    context,
    await callServer(request, context, { method: methods.healthChecksInState, args }),
  );
}

async function node(request: RoutedRequest, context: HttpContext): Promise<HttpResponse> {
  const params = readParams(request, context);
  const Node = requiredPathName(request, "Missing node name");
  const args = NodeSpecificRequest.make({ ...params, ...peerOf(request), Node });
  return checksResponse(
    request,
    context,
    await callServer(request, context, { method: methods.healthNodeChecks, args }),
  );
}

async function checks(request: RoutedRequest, context: HttpContext): Promise<HttpResponse> {
  const params = readParams(request, context);
  const args = ServiceSpecificRequest.make({
    ...params,
    ...peerOf(request),
    ServiceName: requiredPathName(request, "Missing service name"),
    NodeMetaFilters: metaFilters(request),
    Source: sourceOf(request, context),
  });
  return checksResponse(
    request,
    context,
    await callServer(request, context, { method: methods.healthServiceChecks, args }),
  );
}

/** `?timestamps`, a Proconsul extension, shows when each check's status last changed. */
function timedVariant({ query }: RoutedRequest): string {
  return query.has("timestamps") ? " timed" : "";
}

function checksResponse(
  request: RoutedRequest,
  context: HttpContext,
  reply: IndexedHealthChecks,
): HttpResponse | Promise<HttpResponse> {
  const codec = request.query.has("timestamps") ? TimedHealthCheck : HealthCheck;
  return listResponse<HealthCheck>(request, context, {
    shared: reply.HealthChecks ?? [],
    variant: `checks${timedVariant(request)}`,
    headers: metaHeaders(reply),
    write: (writer, row) => codec.writeJson(writer, withTags(row)),
    cursorOf: (check) => cursorOf(check.Node, check.CheckID),
  });
}

async function instances(
  request: RoutedRequest,
  context: HttpContext,
  kind: InstanceKind,
): Promise<HttpResponse> {
  const args = {
    ...serviceArgs(request, context),
    Connect: kind === "connect",
    Ingress: kind === "ingress",
  };
  const { reply, cacheHeaders } = await callCached(request, context, {
    type: healthServicesCache,
    args,
  }).catch(withoutHeaders);
  const passing = passingOnly(request, reply);
  const shared = reply.Nodes ?? [];
  const codec = request.query.has("timestamps") ? TimedCheckServiceNode : CheckServiceNode;
  const floor = passing && reply.HealthFloor !== null ? floorHeader(reply.HealthFloor) : {};
  return listResponse(request, context, {
    shared,
    variant: (passing ? "passing" : "all") + timedVariant(request),
    headers: { ...metaHeaders(reply), ...cacheHeaders, ...floor },
    rows: () => (passing ? usableInstances(reply, true) : shared),
    write: (writer, row) => codec.writeJson(writer, withLists(row)),
    cursorOf: instanceCursor,
  });
}

function instanceCursor({ Node: owner, Service: service }: CheckServiceNode): ByteString {
  return cursorOf(owner?.Node ?? "", service?.Service ?? "", service?.ID ?? "");
}

/** Unlike other reads, these return errors without query headers. */
function withoutHeaders(error: unknown): never {
  throw error instanceof HttpError ? new HttpError(error.status, error.message) : error;
}

/** Parses `?passing`. Consul parses it after the read, so the error carries the read's headers. */
function passingOnly({ query }: RoutedRequest, meta: Parameters<typeof metaHeaders>[0]): boolean {
  if (!query.has("passing")) return false;
  const text = query.get("passing");
  if (trueTexts.includes(text)) return true;
  if (falseTexts.includes(text)) return false;
  throw new HttpError(400, "Invalid value for ?passing", metaHeaders(meta));
}

function instancesOf(kind: InstanceKind): Route["handle"] {
  return (request, context) => instances(request, context, kind);
}

export const healthRoutes: readonly Route[] = routesOf(healthApi, {
  "/v1/health/service/{service}": { GET: instancesOf("service") },
  "/v1/health/connect/{service}": { GET: instancesOf("connect") },
  "/v1/health/ingress/{service}": { GET: instancesOf("ingress") },
  "/v1/health/checks/{service}": { GET: checks },
  "/v1/health/node/{node}": { GET: node },
  "/v1/health/state/{state}": { GET: state },
});
