/** Estimates round-trip times from network coordinates. */
import type { NodeCoordinate } from "../../client/catalog/coordinate.ts";
import { distanceSeconds } from "../../domain/round-trip.ts";

export interface RoundTrip {
  readonly node: string;
  readonly seconds: number;
}

/**
 * Returns the estimated RTT from `node` to each other node, nearest first. Coordinates of different segments are not
 * comparable.
 */
export function roundTripsFrom(node: string, places: readonly NodeCoordinate[]): readonly RoundTrip[] {
  const own = places.find(({ Node }) => Node === node);
  if (own === undefined) return [];
  return places
    .filter(({ Node, Segment }) => Node !== node && Segment === own.Segment)
    .map(({ Node, Coord }) => ({ node: Node, seconds: distanceSeconds(own.Coord, Coord) }))
    .toSorted((one, other) => one.seconds - other.seconds);
}
