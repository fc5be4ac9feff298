import { expect, test } from "bun:test";
import { monotonicMs } from "../../../lib/clock.ts";
import {
  addAccuser,
  clampHealthScore,
  scaleByHealth,
  startSuspicion,
  suspicionBounds,
  suspicionTimeoutMs,
} from "./lifeguard.ts";
import { consulLanOptions } from "./options.ts";

test("the health score stays below the maximum multiplier", () => {
  expect([-1, 0, 7, 8].map((score) => clampHealthScore(score, consulLanOptions))).toEqual([0, 0, 7, 7]);
  expect(clampHealthScore(1, { ...consulLanOptions, awarenessMultiplierMax: 1 })).toBe(0);
  expect([0, 7].map((score) => scaleByHealth(1_000, score))).toEqual([1_000, 8_000]);
});

test.each([
  [4, 3, { confirmationsMax: 0, minMs: 4_000, maxMs: 24_000 }],
  [4, 4, { confirmationsMax: 2, minMs: 4_000, maxMs: 24_000 }],
  [6, 100, { confirmationsMax: 4, minMs: 12_000, maxMs: 72_000 }],
  [1, 10, { confirmationsMax: 0, minMs: 1_000, maxMs: 6_000 }],
])("the bounds for multiplier %i and %i nodes", (suspicionMult, nodeCount, bounds) => {
  expect(suspicionBounds({ ...consulLanOptions, suspicionMult }, nodeCount)).toEqual(bounds);
});

const bounds = { confirmationsMax: 3, minMs: 2_000, maxMs: 30_000 };

test("the timeout falls logarithmically, and not below the minimum", () => {
  expect([0, 1, 2, 3, 4].map((count) => suspicionTimeoutMs(bounds, count))).toEqual([
    30_000, 16_000, 7_810, 2_000, 2_000,
  ]);
});

test("each further accuser counts once, up to K", () => {
  const suspicion = startSuspicion(bounds, "a", monotonicMs(100));
  const steps = ["a", "b", "b", "c", "d", "e"].map((name) => [
    addAccuser(suspicion, name),
    Number(suspicion.deadlineMs),
  ]);
  expect(steps).toEqual([
    [false, 30_100],
    [true, 16_100],
    [false, 16_100],
    [true, 7_910],
    [true, 2_100],
    [false, 2_100],
  ]);
  expect(suspicion).toMatchObject({ confirmations: 3, accusers: undefined });
});

test("a suspicion that expects no confirmation starts at the minimum", () => {
  const suspicion = startSuspicion({ ...bounds, confirmationsMax: 0 }, "a", monotonicMs(0));
  expect(addAccuser(suspicion, "b")).toBe(false);
  expect(suspicion.deadlineMs).toBe(monotonicMs(2_000));
});
