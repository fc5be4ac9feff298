import { expect, test } from "bun:test";
import { lastOf, withInterval } from "./metric-points.ts";

test("streamed metrics become chart series, with a gap for a missed interval", () => {
  const sample = (Name: string, Count: number, Sum: number) => ({ Name, Count, Sum, Max: Sum });
  const first = {
    Timestamp: "2026-12-21 23:52:00 +0000 UTC",
    Gauges: [{ Name: "consul.runtime.sys_bytes", Value: 7 }],
    Counters: [],
    Samples: [
      sample("consul.api.http", 20, 1),
      sample("consul.api.http", 10, 1),
      sample("x.raft.commitTime", 1, 4),
    ],
  };
  const second = { ...first, Timestamp: "2026-12-21 23:52:20 +0000 UTC", Samples: [] };
  expect(lastOf(withInterval(withInterval(undefined, first), second), 30_000)).toMatchObject({
    startMs: Date.UTC(2026, 11, 21, 23, 52),
    values: {
      HTTPRequests: [3, null, 0],
      CommitTime: [4, null, null],
      Memory: [7, null, 7],
      GossipTime: [null, null, null],
    },
  });
});
