/** Sorts results by network distance. Source: Consul's RTT sort. */
import { distanceSeconds } from "../../domain/round-trip.ts";
import { getOrCreate } from "../../lib/collections/get-or-create.ts";
import { nodeCoordinates } from "../../state/catalog/coordinates.ts";
import type { Coordinate } from "../../wire/structs/operator.ts";
import type { Scope } from "../../state/store/scope.ts";

/** The node that distances are measured from. An empty node disables sorting. */
export interface NearSource {
  readonly Datacenter: string;
  readonly Node: string;
}

/** Returns the sort source. Imported data is not sorted, since its nodes have no local coordinates. */
export function sourceOf({
  PeerName,
  Source,
}: {
  readonly PeerName: string;
  readonly Source: NearSource;
}): NearSource {
  return PeerName === "" ? Source : noSource;
}

const noSource: NearSource = { Datacenter: "", Node: "" };

/**
 * Stably sorts rows by distance from the source, with unknown distances last. Returns the same array if the source is
 * unknown.
 */
export function sortByDistance<T>(
  scope: Scope,
  rows: readonly T[],
  {
    source,
    datacenter,
    nodeOf,
  }: {
    readonly source: NearSource;
    readonly datacenter: string;
    readonly nodeOf: (row: T) => string;
  },
): readonly T[] {
  if (source.Node === "" || (source.Datacenter !== "" && source.Datacenter !== datacenter)) return rows;
  const from = nodeCoordinates(scope, source.Node);
  if (from.length === 0) return rows;
  // Rows outnumber their nodes, so each node is measured once and only the distances are sorted.
  const distances = new Map<string, number>();
  const byDistance = new Map<number, T[]>();
  for (const row of rows) {
    const node = nodeOf(row);
    const distance = getOrCreate(distances, node, () => distanceBetween(from, nodeCoordinates(scope, node)));
    getOrCreate(byDistance, distance, () => []).push(row);
  }
  return [...byDistance].sort(([a], [b]) => a - b).flatMap(([, group]) => group);
}

/** Returns the distance in the first shared segment, or infinity if there is none. */
function distanceBetween(from: readonly Coordinate[], to: readonly Coordinate[]): number {
  for (const { Segment: segment, Coord: a } of from) {
    const b = to.find((one) => one.Segment === segment)?.Coord ?? null;
    if (a !== null && b !== null) return distanceSeconds(a, b);
  }
  return Number.POSITIVE_INFINITY;
}
