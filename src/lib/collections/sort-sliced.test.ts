import { expect, test } from "bun:test";
import { completeWork } from "../async/sliced-work.ts";
import { sortSliced } from "./sort-sliced.ts";

test.each([0, 1, 128, 129, 1_000])("%d items sort as with the built-in stable sort", (length) => {
  const items = Array.from({ length }, (_, at) => ({ at, rank: (at * 7919) % 31 }));
  const compare = (a: { rank: number }, b: { rank: number }): number => a.rank - b.rank;
  expect(completeWork(sortSliced(items, compare))).toEqual(items.toSorted(compare));
});
