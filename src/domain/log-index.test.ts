import { expect, test } from "bun:test";
import { indexAfterLoss } from "./log-index.ts";

const nowMs = Date.UTC(2027, 0);

test("a later restore of the same backup starts after a day of 9,000 writes per second", () => {
  expect(indexAfterLoss(20, nowMs + 86_400_000)).toBeGreaterThan(indexAfterLoss(20, nowMs) + 9000 * 86_400);
});

test("a wrong clock neither lowers the index nor exhausts the sequence keys", () => {
  expect<number>(indexAfterLoss(20, 0)).toBe(20);
  expect(indexAfterLoss(20, Date.UTC(2999, 0))).toBeLessThan(1e13);
});
