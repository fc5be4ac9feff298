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

test("spares a small holder, and the last user up to 64 MiB", () => {
  const { dropped, a, b } = setUp();
  a(100_000);
  a(16_384);
  b(2 ** 26);
  expect(dropped).toEqual([]);
  b(2 ** 26 + 1);
  expect(dropped).toEqual(["b"]);
});
