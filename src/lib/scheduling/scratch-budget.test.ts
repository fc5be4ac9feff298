import { expect, test } from "bun:test";
import { ScratchBudget } from "./scratch-budget.ts";

function setUp() {
  const budget = new ScratchBudget(300_000);
  const dropped: string[] = [];
  const open = (name: string) => budget.open({ drop: () => void dropped.push(name) });
  return { dropped, a: open("a"), b: open("b"), c: open("c") };
}

test("drops the least recently used, and counts each holder's last size", () => {
  const { dropped, a, b, c } = setUp();
  for (const charge of [a, b, c, a, a]) charge(100_000);
  expect(dropped).toEqual([]);

  c(100_001);
  expect(dropped).toEqual(["b"]);
  b(100_000);
  expect(dropped).toEqual(["b", "a"]);
});

test("drops a holder that exceeds the budget alone, but none that is small", () => {
  const { dropped, a, b } = setUp();
  a(100_000);
  a(16_384);
  b(300_001);
  expect(dropped).toEqual(["b"]);
});
