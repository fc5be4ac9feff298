import { expect, test } from "bun:test";
import { RoundTripEstimator } from "./round-trip.ts";

test.each([
  { name: "no ping", pingsMs: [], smoothedMs: undefined, timeoutMs: 400 },
  { name: "a near server", pingsMs: [2, 2], smoothedMs: 2, timeoutMs: 400 },
  { name: "the first sample", pingsMs: [200], smoothedMs: 200, timeoutMs: 600 },
  { name: "the second sample", pingsMs: [200, 360], smoothedMs: 220, timeoutMs: 680 },
  { name: "one late response", pingsMs: [650], smoothedMs: undefined, timeoutMs: 400 },
  { name: "a distant server", pingsMs: [650, 660], smoothedMs: 650, timeoutMs: 1_950 },
  { name: "a steady link", pingsMs: Array<number>(30).fill(1_000), smoothedMs: 1_000, timeoutMs: 1_100 },
  { name: "a link that slows down", pingsMs: [0, 800, 800], smoothedMs: 100, timeoutMs: 900 },
  { name: "a freeze", pingsMs: [2, 6_000, 2], smoothedMs: 2, timeoutMs: 400 },
  { name: "a freeze at the second ping", pingsMs: [650, 6_000], smoothedMs: 650, timeoutMs: 1_950 },
])("after $name, the timeout is $timeoutMs ms", ({ pingsMs, smoothedMs, timeoutMs }) => {
  const estimator = new RoundTripEstimator();
  for (const pingMs of pingsMs) estimator.record(pingMs);
  expect([estimator.smoothedMs, estimator.timeoutMs]).toEqual([smoothedMs, timeoutMs]);
});

test("one quick sample corrects the expected time of a slow start", () => {
  const estimator = new RoundTripEstimator();
  estimator.record(100);
  expect([estimator.expectedMs, estimator.needsSamples]).toEqual([210, true]);

  estimator.record(1);
  expect([estimator.expectedMs, estimator.needsSamples]).toEqual([12, false]);
});
