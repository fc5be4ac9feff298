/** Network coordinates, one per node and segment. Source: Serf's Vivaldi implementation. */
import { getNode, ownerKey } from "./tables.ts";
import type { Coordinate } from "../../wire/structs/operator.ts";
import { foldName } from "../store/fold-name.ts";
import type { Scope } from "../store/scope.ts";
import { Table } from "../store/table.ts";

/** Dimensions of every coordinate in the cluster. */
export const coordinateDimensions = 8;

export const coordinates = new Table<Coordinate>({
  name: "coordinates",
  level: "partition",
  key: ({ Node, Segment }) => ownerKey(Node, Segment),
  hasOwners: true,
});

/** Requires every component to be finite. */
export function isValidCoordinate({ Coord: coord }: Coordinate): boolean {
  if (coord === null) return false;
  return [...(coord.Vec ?? []), coord.Error, coord.Adjustment, coord.Height].every(Number.isFinite);
}

/** Stores the coordinates of registered nodes. Others are dropped; the node sends another update later. */
export function updateCoordinates(scope: Scope, index: number, updates: readonly Coordinate[]): void {
  for (const update of updates) {
    if (isValidCoordinate(update) && getNode(scope, update.Node) !== undefined) {
      coordinates.put(scope, index, update);
    }
  }
  scope.raiseIndex(coordinates.index, index);
}

export function deleteCoordinates(scope: Scope, index: number, node: string): void {
  for (const row of nodeCoordinates(scope, node)) coordinates.delete(scope, index, coordinates.spec.key(row));
}

/** Returns a node's coordinates, one for each segment. */
export function nodeCoordinates(scope: Scope, node: string): Coordinate[] {
  return coordinates.ownedBy(scope, foldName(node));
}
