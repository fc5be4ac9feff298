import { expect, test } from "bun:test";
import { addedJitter, Backoff, backoffMs, equalJitter, fullJitter } from "./backoff.ts";

const policy = { firstMs: 100, maxMs: 500 };

test("the delay doubles up to the limit, and starts over after a reset", () => {
  const backoff = new Backoff(policy);
  expect(Array.from({ length: 5 }, () => backoff.nextMs())).toEqual([100, 200, 400, 500, 500]);
  backoff.reset();
  expect(backoff.nextMs()).toBe(100);
  expect(backoffMs(policy, 5_000)).toBe(500);
});

test.each([
  [addedJitter, 500, 999],
  [equalJitter, 250, 499],
  [fullJitter, 1, 500],
])("jitter applies after the limit: %p", (jitter, leastMs, mostMs) => {
  const extremes = [() => 0, (limit: number) => limit - 1];
  expect(extremes.map((random) => backoffMs(policy, 9, jitter(random)))).toEqual([leastMs, mostMs]);
});
