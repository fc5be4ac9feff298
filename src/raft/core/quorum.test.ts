import { expect, test } from "bun:test";
import * as fc from "fast-check";
import { majority, reachedByMajority } from "./quorum.ts";

test.each([
  [0, 1],
  [1, 1],
  [2, 2],
  [3, 2],
  [4, 3],
  [5, 3],
])("with %p voters the quorum is %p", (voters, expected) => {
  expect(majority(voters)).toBe(expected);
});

test("no voters yield -Infinity", () => {
  expect(reachedByMajority([])).toBe(-Infinity);
});

test("reachedByMajority agrees with sorting", async () => {
  await fc.assert(
    fc.property(fc.array(fc.nat(20), { minLength: 1, maxLength: 9 }), (values) => {
      const sorted = values.toSorted((a, b) => b - a);
      expect(reachedByMajority(values)).toBe(sorted[values.length >> 1]!);
    }),
  );
});

test("any two quorums of one configuration overlap", async () => {
  await fc.assert(fc.property(fc.integer({ min: 1, max: 50 }), (voters) => majority(voters) * 2 > voters));
});

test("quorums of configurations that differ by one server overlap", async () => {
  await fc.assert(
    fc.property(
      fc.integer({ min: 1, max: 50 }),
      (voters) => majority(voters) + majority(voters + 1) > voters + 1,
    ),
  );
});
