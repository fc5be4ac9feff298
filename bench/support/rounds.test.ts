import { expect, test } from "bun:test";
import { rejection } from "../../src/lib/testing/rejection.ts";
import { renderTables, takeTurns, warmUp } from "./rounds.ts";

test("programs alternate, and a cell has the median and the range", async () => {
  const order: number[] = [];
  const rates = [
    [25_512, 9_000, 30_000],
    [5_000, 4_000, 6_000],
  ];
  const samples = await takeTurns(rates, { rounds: "3" }, (values, column) => {
    order.push(column);
    return Promise.resolve([{ table: "Per second", name: "reads", value: values.shift() ?? 0 }]);
  });
  expect(order).toEqual([0, 1, 1, 0, 0, 1]);
  expect(renderTables(["A", "B"], samples)).toBe(
    "| Per second | A | B | Ratio |\n|---|---|---|---|\n| reads | 25,500 (9,000–30,000) | 5,000 (4,000–6,000) | 5.1 |\n",
  );
});

test.each([
  { theirs: [8], row: "| wait | 2 | 8 | 4 |" },
  { theirs: [], row: "| wait | 2 |  |  |" },
  { theirs: [8, 8, Number.NaN], row: "| wait | 2 | failed |  |" },
])("a time is compared as $row", ({ theirs, row }) => {
  const samples = [[2], [...theirs]].flatMap((values, column) =>
    values.map((value) => ({ table: "ms", name: "wait", value, column, lessIsBetter: true })),
  );
  expect(renderTables(["A", "B"], samples)).toContain(row);
});

test("a warm-up counts operations, and fails without progress", async () => {
  const counts = [0, 40, 40, 40, 0];
  await warmUp(100, () => counts.shift() ?? 0);
  expect(counts).toEqual([0]);
  expect(await rejection(warmUp(100, () => 0))).toThrow("no operation");
});
