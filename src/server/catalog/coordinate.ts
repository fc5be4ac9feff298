/** The `Coordinate.*` endpoints. Source: Consul's Coordinate service. */
import {
  coordinateDimensions,
  nodeCoordinates,
  isValidCoordinate,
  coordinates,
} from "../../state/catalog/coordinates.ts";
import { RpcError } from "../../wire/rpc/method.ts";
import * as methods from "../../wire/rpc/methods.ts";
import { coordinateDatacenters, coordinateUpdate } from "../../wire/rpc/operator-methods.ts";
import type { Coordinate } from "../../wire/structs/operator.ts";
import { blockingRead, withIndex } from "../blocking.ts";
import { cachedWork } from "../../state/store/cached-work.ts";
import { AclFilter } from "../acl-filter.ts";
import { proposeCoordinates } from "./coordinate-batch.ts";
import { storedNodeName } from "../catalog-authorization.ts";
import { endpoint, type AnyEndpoint, type ServerContext, type ScopedContext } from "../context.ts";
import { serverMembers } from "../known-servers.ts";
import { enforce } from "../../acl/declared-checks.ts";
import { nodeRead, nodeWrite } from "../../wire/acl/row-checks.ts";
import { collectSliced } from "../../lib/async/sliced-work.ts";
import { mayReadNode } from "./visible-rows.ts";

/** The initial coordinate of a node. Source: Serf's defaults. */
const originError = 1.5;
const originHeight = 1e-5;

const nodes = endpoint({
  method: methods.coordinateNodes,
  handle: async (server, request, caller) => {
    const { value, meta } = await blockingRead({ server, caller }, request, (scope) =>
      withIndex(
        scope.maxIndex(coordinates.index),
        cachedWork(scope, ["coordinates"], (recording) =>
          collectSliced(coordinates.walk(recording), (row) => row),
        ),
      ),
    );
    const aclFilter = new AclFilter(caller);
    const Coordinates = await caller.job.run(aclFilter.rows(value, { may: mayReadNode }));
    return { Coordinates, ...aclFilter.markFiltered(meta) };
  },
});

const node = endpoint({
  method: methods.coordinateNode,
  handle: async (server, request, caller) => {
    const { value, meta } = await blockingRead({ server, caller }, request, (scope) => ({
      index: scope.maxIndex(coordinates.index),
      value: nodeCoordinates(scope, request.Node),
    }));
    // The stored name may be in another letter case.
    if (value.length > 0) enforce(caller.authorizer, nodeRead, storedNodeName(caller.scope, request.Node));
    return { Coordinates: value, ...meta };
  },
});

const update = endpoint({
  method: coordinateUpdate,
  handle: async (server, request, { authorizer, scope }) => {
    const row: Coordinate = { Node: request.Node, Segment: request.Segment, Coord: request.Coord };
    if (!isValidCoordinate(row)) throw new RpcError("invalid coordinate");
    if (row.Coord?.Vec?.length !== coordinateDimensions) throw new RpcError("incompatible coordinate");
    enforce(authorizer, nodeWrite, storedNodeName(scope, request.Node));
    server.coordinates.add(row);
    return {};
  },
});

/** Stores the origin as this server's coordinate if it is the only member and has none yet. Leader only. */
export async function publishOrigin({ server, scope }: ScopedContext): Promise<void> {
  const { consensus, pool, settings } = server;
  if (pool.members().length > 1 || nodeCoordinates(scope, settings.nodeName).length > 0) return;
  await proposeCoordinates(consensus, [atOrigin(settings.nodeName)]);
}

/** Without a WAN pool, every server is reported at the origin. */
const datacenters = endpoint({
  method: coordinateDatacenters,
  handle: async (server) =>
    server.wideAreaCoordinates?.() ?? [
      {
        Datacenter: server.settings.datacenter,
        AreaID: "wan",
        Coordinates: serverNames(server).map(atOrigin),
      },
    ],
});

function serverNames({ pool }: ServerContext): string[] {
  return serverMembers(pool)
    .filter(({ member }) => member.status !== "left")
    .map(({ member }) => member.name)
    .sort();
}

function atOrigin(name: string): Coordinate {
  const Vec = Array.from({ length: coordinateDimensions }, () => 0);
  return { Node: name, Segment: "", Coord: { Vec, Error: originError, Adjustment: 0, Height: originHeight } };
}

export const coordinateEndpoints: readonly AnyEndpoint[] = [nodes, node, update, datacenters];
