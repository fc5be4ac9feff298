/** `/v1/health/…`. Source: Consul's HTTP API. */
import { filterSliced } from "../../lib/async/sliced-work.ts";
import { parseGoBool } from "../../lib/go/bool.ts";
import { healthApi } from "../../wire/api/catalog.ts";
import { healthServicesCache } from "../../wire/rpc/cache-types.ts";
import type { ByteString } from "../../lib/bytes/byte-string.ts";
import { CheckServiceNode, TimedCheckServiceNode } from "../../wire/structs/catalog.ts";
import { callCached, serviceArgs } from "./discovery.ts";
import { withLists } from "../../wire/summaries/lists.ts";
import { isActive, isHealthy, selectUsable, type FlooredInstances } from "../../wire/summaries/healthy.ts";
import { tagMatcher } from "../../wire/summaries/tags.ts";
import { floorHeader } from "./floor-header.ts";
import { cursorOf } from "../paging.ts";
import { listResponse } from "../list-response.ts";
import { metaHeaders } from "../respond.ts";
import { routesOf } from "../table-routes.ts";
import { HttpError, type HttpContext, type HttpResponse, type Route, type RoutedRequest } from "../types.ts";
import { renderOnce } from "../rendering.ts";
import { translateInstance, usesWan } from "../../wire/summaries/addresses.ts";

type Instances = readonly CheckServiceNode[];
type InstanceKind = "service" | "connect" | "ingress";

/** `?timestamps`, a Proconsul extension, shows when each check's status last changed. */
function timedVariant({ query }: RoutedRequest): string {
  return query.has("timestamps") ? " timed" : "";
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
  const codec = request.query.has("timestamps") ? TimedCheckServiceNode : CheckServiceNode;
  const floor = passing && reply.HealthFloor !== null ? floorHeader(reply.HealthFloor) : {};
  const isWan = usesWan(context, args.Datacenter);
  const found = passing ? await usableInstances(context, reply) : (reply.Nodes ?? []);
  return listResponse(request, context, {
    shared:
      args.Connect && args.TagFilter ? await taggedInstances(context, found, args.ServiceTags ?? []) : found,
    variant: (isWan ? "wan" : "lan") + timedVariant(request),
    headers: { ...metaHeaders(reply), ...cacheHeaders, ...floor },
    write: (writer, row) => codec.writeJson(writer, withLists(isWan ? translateInstance(row) : row)),
    cursorOf: instanceCursor,
  });
}

/** A patch that changes only the healthy share leaves `Nodes` the same array. */
function usableInstances(context: HttpContext, reply: FlooredInstances): Instances | Promise<Instances> {
  const { Nodes, HealthFloor } = reply;
  return renderOnce(context, [Nodes ?? [], isActive(HealthFloor) ? HealthFloor : "passing instances"], () =>
    selectUsable(reply, ({ Checks }) => isHealthy(Checks, true)),
  );
}

/** Applies the tags of a mesh lookup, which servers ignore. A terminating gateway lacks the tags of its services. */
function taggedInstances(
  context: HttpContext,
  all: Instances,
  tags: readonly string[],
): Instances | Promise<Instances> {
  const hasTags = tagMatcher(tags);
  return renderOnce(context, [all, `tags ${JSON.stringify(tags)}`], () =>
    filterSliced(
      all,
      ({ Service }) => Service !== null && (Service.Kind === "terminating-gateway" || hasTags(Service)),
    ),
  );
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
  const value = text === "" || parseGoBool(text);
  if (value !== undefined) return value;
  throw new HttpError(400, "Invalid value for ?passing", metaHeaders(meta));
}

function instancesOf(kind: InstanceKind): Route["handle"] {
  return (request, context) => instances(request, context, kind);
}

export const healthRoutes: readonly Route[] = routesOf(healthApi, {
  "/v1/health/service/{service}": { GET: instancesOf("service") },
  "/v1/health/connect/{service}": { GET: instancesOf("connect") },
  "/v1/health/ingress/{service}": { GET: instancesOf("ingress") },
});
