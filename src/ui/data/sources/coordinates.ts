import { coordinateNodes, type NodeCoordinate } from "../../../client/catalog/coordinate.ts";
import type { Source } from "../live.ts";

/** Network coordinates of all nodes. */
export const coordinates: Source<readonly NodeCoordinate[]> = {
  key: "coordinates",
  needs: [{ Resource: "node" }],
  topics: [],
  pollIntervalMs: 30_000,
  read: async (agent, options) => ({ value: await coordinateNodes(agent, options), index: "0" }),
};
