import { expect, test } from "bun:test";
import { BufferBudget } from "./buffer-budget.ts";

function fullBudget() {
  const budget = new BufferBudget({ totalBytes: 400, chargeBytesMax: 100, exemptBytes: 10 });
  const holders = [{}, {}, {}, {}] as const;
  expect(holders.every((holder) => budget.hold(holder, 1e9))).toBe(true);
  return { budget, holders };
}

test("a full budget still takes small messages, and required ones up to twice its size", () => {
  const { budget } = fullBudget();
  expect([budget.hold({}, 10), budget.hold({}, 11)]).toEqual([true, false]);
  const required = Array.from({ length: 5 }, () => budget.hold({}, 100, "required"));
  expect(required).toEqual([true, true, true, true, false]);
});

test("waiters resume in order, ahead of newcomers, unless they have left", async () => {
  const { budget, holders } = fullBudget();
  const resumed: string[] = [];
  const left = {};
  budget.wait(left, 20, () => resumed.push("left"));
  budget.wait({}, 100, () => resumed.push("large"));
  budget.wait({}, 20, () => resumed.push("small"));
  budget.release(left);
  budget.hold(holders[0], 50);
  expect(budget.hold({}, 20)).toBe(false);
  budget.release(holders[1]);
  expect(resumed).toEqual([]);
  await Promise.resolve();
  expect(resumed).toEqual(["large", "small"]);
});
