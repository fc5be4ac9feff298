/** Network coordinates, which estimate round-trip times (see `domain/round-trip.ts`). */
import type * as wire from "../../wire/structs/operator.ts";
import { call } from "../http/api.ts";
import type { HttpClient, ReadOptions } from "../http/http-client.ts";
import { listOf, number, objectOf, text, type Read } from "../json/reader.ts";
import { rowOf, type Row } from "../wire-row.ts";

/** A position; every term is in seconds. */
export type Coordinate = Omit<Row<wire.Coordinate>["Coord"], "Error">;

/** A node's position within one network segment or area. */
export type NodeCoordinate = Row<wire.Coordinate, { Coord: Coordinate }>;

const toCoordinate = rowOf<Coordinate>({ Vec: listOf(number), Height: number, Adjustment: number });
const toNodeCoordinates = listOf(rowOf<NodeCoordinate>({ Node: text, Segment: text, Coord: toCoordinate }));

const toDatacenter = objectOf({ Datacenter: text, AreaID: text, Coordinates: toNodeCoordinates });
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
