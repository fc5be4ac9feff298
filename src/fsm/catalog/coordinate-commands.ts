/** Log command 6 and the snapshot records of network coordinates. */
import { isValidCoordinate, updateCoordinates, coordinates } from "../../state/catalog/coordinates.ts";
import { list } from "../../wire/schema/collections.ts";
import { Coordinate } from "../../wire/structs/operator.ts";
import { commandType, restoreRecord, snapshotRecord, type Command, type SnapshotPart } from "../command.ts";

/** The body of a batch: a bare array. */
const CoordinateBatch = list(Coordinate);

/** Stores the coordinates of registered nodes and drops the rest. */
export const coordinateCommand: Command<readonly Coordinate[] | null, void> = {
  type: commandType.coordinateBatch,
  codec: CoordinateBatch,
  isOptional: true,
  apply: (store, index, updates) => updateCoordinates(store, index, updates ?? []),
};

/** Writes each coordinate as a batch of one. */
export const coordinatePart: SnapshotPart = {
  *records(view) {
    const kind = { table: coordinates.spec.name, type: commandType.coordinateBatch, codec: CoordinateBatch };
    for (const row of coordinates.all(view)) yield snapshotRecord(kind, [row]);
  },
  restore: [
    restoreRecord({
      type: commandType.coordinateBatch,
      codec: CoordinateBatch,
      put: (store, rows, lastIndex) => {
        for (const row of rows ?? []) if (isValidCoordinate(row)) coordinates.put(store, lastIndex, row);
      },
    }),
  ],
};
