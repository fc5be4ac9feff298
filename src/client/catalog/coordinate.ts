/** Network coordinates, which estimate round-trip times (see `domain/round-trip.ts`). */
import type * as wire from "../../wire/structs/operator.ts";
import { readQuery, readRequest, type HttpClient, type ReadOptions } from "../http/http-client.ts";
import { numberField, textField, toList, toRecord } from "../json/shape.ts";
import type { Row } from "../wire-row.ts";

/** A position; every term is in seconds. */
export type Coordinate = Omit<Row<wire.Coordinate>["Coord"], "Error">;

/** A node's position within one network segment or area. */
export type NodeCoordinate = Row<wire.Coordinate, { Coord: Coordinate }>;

/** One datacenter's servers in the WAN pool. */
export interface DatacenterCoordinates {
  readonly Datacenter: string;
  readonly AreaID: string;
  readonly Coordinates: readonly NodeCoordinate[];
}

function toNodeCoordinate(value: unknown): NodeCoordinate {
  const record = toRecord(value, "a coordinate");
  const coord = toRecord(record["Coord"], "Coord");
  return {
    Node: textField(record, "Node"),
    Segment: textField(record, "Segment"),
    Coord: {
      Vec: toList(coord["Vec"], "Vec").map(Number),
      Height: numberField(coord, "Height"),
      Adjustment: numberField(coord, "Adjustment"),
    },
  };
}

/** Lists the LAN coordinates of a datacenter's nodes. */
export async function coordinateNodes(
  client: HttpClient,
  options: ReadOptions = {},
): Promise<readonly NodeCoordinate[]> {
  const path = "/v1/coordinate/nodes";
  const list = await client.json({ method: "GET", path, query: readQuery(options), ...readRequest(options) });
  return toList(list).map(toNodeCoordinate);
}

/** Lists the coordinates of all servers in the WAN pool. */
export async function coordinateDatacenters(client: HttpClient): Promise<readonly DatacenterCoordinates[]> {
  const list = await client.json({ method: "GET", path: "/v1/coordinate/datacenters" });
  return toList(list).map((value) => {
    const record = toRecord(value, "a datacenter");
    return {
      Datacenter: textField(record, "Datacenter"),
      AreaID: textField(record, "AreaID"),
      Coordinates: toList(record["Coordinates"], "Coordinates").map(toNodeCoordinate),
    };
  });
}
