import { expect, test } from "bun:test";
import { RatioLimit } from "./ratio-limit.ts";

test.each([
  ["1.05", 1.05, 0],
  ["1.05", 1.051, 1],
  ["0.88", 0.9, 1],
  ["1.05", Number.NaN, 1],
  ["1.05", 0, 1],
  [undefined, 9, 0],
])("with the limit %p, the ratio %p gives %p failures", (option, ratio, count) => {
  const limit = new RatioLimit(option, 2);
  limit.check("put1", ratio);
  expect(limit.failures).toHaveLength(count);
});

test("rejects a limit that checks nothing", () => {
  for (const option of ["", "5%", "Infinity"]) expect(() => new RatioLimit(option, 2)).toThrow("positive");
  expect(() => new RatioLimit("1.05", 1)).toThrow("two programs");
});
