import { describe, expect, test } from "bun:test";
import { pushPullScaledMs, retransmitLimit, suspicionMinMs } from "./scaling.ts";
import { suspicionTimeoutMs } from "./swim/lifeguard.ts";
import { vectorsOf } from "../../../tools/recordings.ts";

test.each([
  [0, 0],
  [1, 4],
  [9, 4],
  [10, 8],
  [99, 8],
  [100, 12],
  [10_000, 20],
])("the retransmit limit for %i nodes is %i", (nodeCount, limit) => {
  expect(retransmitLimit(4, nodeCount)).toBe(limit);
});

test.each([
  [0, 4_000],
  [10, 4_000],
  [50, 6_792],
  [500, 10_792],
  [1_000, 12_000],
])("the minimum suspicion timeout for %i nodes is %i ms", (nodeCount, expectedMs) => {
  expect(suspicionMinMs({ suspicionMult: 4, nodeCount, probeIntervalMs: 1_000 })).toBe(expectedMs);
});

test.each([
  [1, 30],
  [32, 30],
  [33, 60],
  [64, 60],
  [65, 90],
  [1_000, 180],
])("the push/pull interval for %i nodes is %i s", (nodeCount, seconds) => {
  expect(pushPullScaledMs(30_000, nodeCount)).toBe(seconds * 1_000);
});

interface Table {
  readonly name?: string;
  readonly table?: readonly Readonly<Record<string, number>>[];
}

describe("memberlist test vectors", () => {
  const vectors = vectorsOf<Table>("memberlist.json");
  const rows = (name: string): readonly Readonly<Record<string, number>>[] =>
    vectors.find((vector) => vector.table !== undefined && vector.name?.startsWith(name) === true)?.table ??
    [];
  const of = (row: Readonly<Record<string, number>>, key: string): number => row[key] ?? Number.NaN;

  test("all four tables are present", () => {
    const names = ["retransmitLimit", "suspicionTimeout", "pushPullScale", "remainingSuspicionTime"];
    expect(names.map((name) => rows(name).length)).toEqual([11, 8, 8, 4]);
  });

  test("retransmit limit", () => {
    for (const row of rows("retransmitLimit")) {
      expect(retransmitLimit(of(row, "mult"), of(row, "n"))).toBe(of(row, "limit"));
    }
  });

  test("minimum suspicion timeout", () => {
    for (const row of rows("suspicionTimeout")) {
      const probeIntervalMs = of(row, "probe_interval_ms");
      expect(
        suspicionMinMs({ suspicionMult: of(row, "mult"), nodeCount: of(row, "n"), probeIntervalMs }),
      ).toBe(of(row, "timeout_ms"));
    }
  });

  test("push/pull interval", () => {
    for (const row of rows("pushPullScale")) {
      expect(pushPullScaledMs(of(row, "interval_s") * 1_000, of(row, "n"))).toBe(of(row, "scaled_s") * 1_000);
    }
  });

  test("remaining suspicion time", () => {
    for (const row of rows("remainingSuspicionTime")) {
      const bounds = {
        confirmationsMax: of(row, "k"),
        minMs: of(row, "min_s") * 1_000,
        maxMs: of(row, "max_s") * 1_000,
      };
      expect(suspicionTimeoutMs(bounds, of(row, "confirmations")) - of(row, "elapsed_s") * 1_000).toBe(
        of(row, "remaining_ms"),
      );
    }
  });
});
