import { expect, test } from "bun:test";
import type { NodeCoordinate } from "../../client/catalog/coordinate.ts";
import { roundTripsFrom } from "./round-trips.ts";

const at = (Node: string, x: number, Segment = ""): NodeCoordinate => ({
  Node,
  Segment,
  Coord: { Vec: [x], Height: 0, Adjustment: 0 },
});

test("the nearest node comes first", () => {
  const coordinates = [at("a", 0), at("far", 0.5), at("near", -0.1), at("apart", 0, "other")];
  expect(roundTripsFrom("a", coordinates)).toEqual([
    { node: "near", seconds: 0.1 },
    { node: "far", seconds: 0.5 },
  ]);
  expect(roundTripsFrom("unknown", coordinates)).toEqual([]);
});
