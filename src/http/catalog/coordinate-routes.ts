/** `/v1/coordinate/…`. Source: Consul's HTTP API. */
import { coordinateApi } from "../../wire/api/cluster.ts";
import { list } from "../../wire/schema/collections.ts";
import * as methods from "../../wire/rpc/methods.ts";
import { DCSpecificRequest, NodeSpecificRequest } from "../../wire/structs/common.ts";
import { Coordinate, type CoordinateUpdateRequest } from "../../wire/structs/operator.ts";
import { pathSuffix } from "../request-fields.ts";
import { callServer } from "./discovery.ts";
import { readParams } from "../read-params.ts";
import { parseCoordinateUpdate } from "../agent/registration-fields.ts";
import { readHeaders } from "../read-headers.ts";
import { jsonResponse, plainResponse, renderJson } from "../respond.ts";
import { routesOf, type Guard } from "../table-routes.ts";
import { HttpError, type HttpContext, type HttpResponse, type Route, type RoutedRequest } from "../types.ts";

const Coordinates = list(Coordinate);

async function nodes(request: RoutedRequest, context: HttpContext): Promise<HttpResponse> {
  const args = DCSpecificRequest.make(readParams(request, context));
  const reply = await callServer(request, context, { method: methods.coordinateNodes, args });
  return jsonResponse(
    request,
    renderJson(Coordinates, inSegment(request, reply.Coordinates)),
    readHeaders(reply),
  );
}

async function node(request: RoutedRequest, context: HttpContext): Promise<HttpResponse> {
  const Node = pathSuffix(request);
  const args = NodeSpecificRequest.make({ ...readParams(request, context), Node });
  const reply = await callServer(request, context, { method: methods.coordinateNode, args });
  const shown = inSegment(request, reply.Coordinates);
  if (shown.length === 0) return plainResponse(404, "");
  return jsonResponse(request, renderJson(Coordinates, shown), readHeaders(reply));
}

function inSegment({ query }: RoutedRequest, rows: readonly Coordinate[] | null): readonly Coordinate[] {
  if (!query.has("segment")) return rows ?? [];
  return (rows ?? []).filter((row) => row.Segment === query.get("segment"));
}

/** Wraps a handler to return 401 if coordinates are disabled. */
const requireCoordinates: Guard = (_, handle) => (request, context) => {
  if (context.coordinatesOff === true) throw new HttpError(401, "Coordinate support disabled");
  return handle(request, context);
};

async function parseUpdate(request: RoutedRequest): Promise<Partial<typeof CoordinateUpdateRequest.zero>> {
  const { Datacenter: _, Token: __, ...update } = await parseCoordinateUpdate(request);
  // A leader of Consul 1.16 panics on an update without a coordinate.
  if (update.Coord === null) throw new HttpError(400, "invalid coordinate: Coord is missing");
  return update;
}

export const coordinateRoutes: readonly Route[] = routesOf(
  coordinateApi,
  {
    "/v1/coordinate/nodes": { GET: nodes },
    "/v1/coordinate/node/{node}": { GET: node },
    "/v1/coordinate/update": { PUT: { parse: parseUpdate } },
  },
  requireCoordinates,
);
