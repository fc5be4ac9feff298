/** Sorts results by network distance. Source: Consul's RTT sort. */
import { distanceSeconds } from "../../domain/round-trip.ts";
import { flatMapSliced, forEachSliced, type SlicedWork } from "../../lib/async/sliced-work.ts";
import { getOrCreate } from "../../lib/collections/get-or-create.ts";
import { sortSliced } from "../../lib/collections/sort-sliced.ts";
import { coordinates, nodeCoordinates } from "../../state/catalog/coordinates.ts";
import { freezingRead } from "../../state/store/freezing-read.ts";
import type { Coordinate } from "../../wire/structs/operator.ts";
import type { Tenant } from "../context.ts";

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
  { server, caller }: Tenant,
  rows: readonly T[],
  { source, nodeOf }: { readonly source: NearSource; readonly nodeOf: (row: T) => string },
): readonly T[] | Promise<readonly T[]> {
  const { Node, Datacenter } = source;
  if (Node === "" || (Datacenter !== "" && Datacenter !== server.settings.datacenter)) return rows;
  const scope = caller.scope.cluster;
  const from = nodeCoordinates(scope, Node);
  if (from.length === 0) return rows;
  // Rows outnumber their nodes, so each node is measured once and only the distances are sorted.
  const distances = new Map<string, number>();
  const sorted = freezingRead(scope, [coordinates.topic], (view) =>
    sortedBy(rows, (row) => {
      const node = nodeOf(row);
      return getOrCreate(distances, node, () => distanceBetween(from, nodeCoordinates(view(), node)));
    }),
  );
  return caller.job.run(sorted);
}

function* sortedBy<T>(rows: readonly T[], distanceOf: (row: T) => number): SlicedWork<readonly T[]> {
  const byDistance = new Map<number, T[]>();
  yield* forEachSliced(rows, (row) => getOrCreate(byDistance, distanceOf(row), () => []).push(row));
  const ascending = yield* sortSliced([...byDistance.keys()], (a, b) => a - b);
  return yield* flatMapSliced(ascending, (distance) => byDistance.get(distance) ?? []);
}

/** Returns the distance in the first shared segment, or infinity if there is none. */
function distanceBetween(from: readonly Coordinate[], to: readonly Coordinate[]): number {
  for (const { Segment: segment, Coord: a } of from) {
    const b = to.find((one) => one.Segment === segment)?.Coord ?? null;
    if (a !== null && b !== null) return distanceSeconds(a, b);
  }
  return Number.POSITIVE_INFINITY;
}
