/** Network coordinates, which estimate round-trip times (see `domain/round-trip.ts`). */
import * as wireOperator from "../../wire/structs/operator.ts";
import * as wireOperatorState from "../../wire/structs/operator-state.ts";
import { call } from "../http/api.ts";
import type { HttpClient, ReadOptions } from "../http/http-client.ts";
import { listOf, type Read } from "../json/reader.ts";
import { pickOf, readerOf } from "../json/derive.ts";

/** A position; every term is in seconds. */
export type Coordinate = Read<typeof toCoordinate>;

/** A node's position within one network segment or area. */
export type NodeCoordinate = Read<typeof toNodeCoordinates>[number];

const toCoordinate = pickOf(wireOperator.CoordinatePoint, { Vec: true, Height: true, Adjustment: true });
const toNodeCoordinates = listOf(readerOf(wireOperator.Coordinate, { Coord: toCoordinate }));

const toDatacenter = readerOf(wireOperatorState.DatacenterMap, { Coordinates: toNodeCoordinates });
/** One datacenter's servers in the WAN pool. */
export type DatacenterCoordinates = Read<typeof toDatacenter>;

/** Lists the LAN coordinates of a datacenter's nodes. */
export function coordinateNodes(
  client: HttpClient,
  options: ReadOptions = {},
): Promise<readonly NodeCoordinate[]> {
  return call(client, "GET /v1/coordinate/nodes", { ...options, to: toNodeCoordinates });
}

/** Lists the coordinates of all servers in the WAN pool. */
export function coordinateDatacenters(client: HttpClient): Promise<readonly DatacenterCoordinates[]> {
  return call(client, "GET /v1/coordinate/datacenters", { to: listOf(toDatacenter) });
}
