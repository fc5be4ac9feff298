import { expect, test } from "bun:test";
import * as fc from "fast-check";
import { completeWork } from "../async/sliced-work.ts";
import { applyEdits, diffLists, removedRows } from "./list-edits.ts";

const row = fc.record({ key: fc.nat(12), value: fc.nat(1) });
const diff = <T extends { key: number }>(before: readonly T[], after: readonly T[]) =>
  completeWork(diffLists(before, after, ({ key }) => String(key)));

test("the edits turn any list into any other, also with duplicate keys and another order", async () => {
  await fc.assert(
    fc.property(fc.array(row), fc.array(row), fc.array(row), (shared, one, other) => {
      const before = [...shared, ...one, ...shared];
      const after = [...other, ...shared, ...one.slice(1)];
      expect(applyEdits(before, diff(before, after))).toEqual(after);
    }),
  );
});

test("between ordered lists, the edits have exactly the changed rows", async () => {
  const ordered = fc
    .uniqueArray(row, { selector: ({ key }) => key })
    .map((rows) => rows.toSorted((a, b) => a.key - b.key));
  const without = <T>(rows: T[], others: T[]) =>
    rows.filter((a) => !others.some((b) => Bun.deepEquals(a, b)));
  await fc.assert(
    fc.property(ordered, ordered, (before, after) => {
      const edits = diff(before, after);
      expect(edits.added).toEqual(without(after, before));
      expect(removedRows(before, edits)).toEqual(without(before, after));
    }),
  );
});

test.each([
  [[{ at: 2, removedCount: 2, addedCount: 1 }]],
  [[{ at: 4, removedCount: 0, addedCount: 1 }]],
  [[{ at: 0, removedCount: 0, addedCount: 2 }]],
  [[{ at: 0, removedCount: 1, addedCount: 0 }]],
  [
    [
      { at: 1, removedCount: 1, addedCount: 1 },
      { at: 1, removedCount: 1, addedCount: 0 },
    ],
  ],
  [[]],
])("edits that do not fit are refused: %j", (splices) => {
  expect(applyEdits([1, 2, 3], { splices, added: [4] })).toBeUndefined();
});
