import { expect, test } from "bun:test";
import * as fc from "fast-check";
import { RowHeights } from "./row-heights.ts";

test("row offsets follow the measured heights", () => {
  const heights = new RowHeights(10);
  heights.resize(5);
  expect(heights.startOf(5)).toBe(50);
  expect(heights.measure(1, 25)).toBe(true);
  expect(heights.measure(1, 25)).toBe(false);
  expect([0, 1, 2, 5].map((index) => heights.startOf(index))).toEqual([0, 10, 35, 65]);
  expect([-5, 9, 10, 34, 35, 999].map((px) => heights.indexAt(px))).toEqual([0, 0, 1, 1, 2, 4]);
  heights.resize(0);
  expect([heights.startOf(0), heights.indexAt(3)]).toEqual([0, 0]);
});

test("offsets equal the sum of the heights, in any measuring order", async () => {
  const measures = fc.array(fc.tuple(fc.nat(19), fc.integer({ min: 1, max: 99 })));
  await fc.assert(
    fc.property(measures, (all) => {
      const heights = new RowHeights(10);
      heights.resize(20);
      const known = Array.from({ length: 20 }, () => 10);
      for (const [index, px] of all) {
        heights.measure(index, px);
        heights.startOf(index + 1);
        known[index] = px;
      }
      expect(heights.startOf(20)).toBe(known.reduce((sum, px) => sum + px, 0));
    }),
  );
});
