import { expect, test } from "bun:test";
import { checkAvailability } from "./availability.ts";

test.each([
  { readMs: 2_000, outageMs: 0, problem: undefined, isValid: true },
  { readMs: 2_001, outageMs: 0, problem: undefined, isValid: false },
  { readMs: 5_000, outageMs: 3_000, problem: undefined, isValid: true },
  { readMs: 3_000, outageMs: 3_000, problem: "no leader", isValid: false },
  { readMs: 7_000, outageMs: 9_000, problem: "no leader", isValid: true },
  { readMs: 7_000, outageMs: 3_000, problem: "no leader", isValid: false },
])(
  "a read of $readMs ms in an outage of $outageMs ms: $problem",
  ({ readMs, outageMs, problem, isValid }) => {
    const read = { kind: "read", needs: ["dc1"], startMs: 0, endMs: readMs, problem };
    const outages = [
      { datacenters: ["dc1"], startMs: 0, endMs: outageMs },
      { datacenters: ["dc2"], startMs: outageMs, endMs: Infinity },
    ];
    expect(checkAvailability([read], outages)).toHaveLength(isValid ? 0 : 1);
  },
);
