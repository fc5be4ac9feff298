import { expect, test } from "bun:test";
import { PromotedGarbage } from "./promoted-garbage.ts";
import type { MonotonicMs } from "../../lib/clock.ts";

const mebibyte = 1024 * 1024;

test.each([
  { promotedShare: 0, pauseMs: 10, count: 0 },
  { promotedShare: 0.5, pauseMs: 10, count: 11 },
  { promotedShare: 0.5, pauseMs: 1_000, count: 2 },
])(
  "collects $count times in 800 MiB if $promotedShare of it stays, and a pause takes $pauseMs ms",
  ({ promotedShare, pauseMs, count }) => {
    const seen = { garbageBytes: 0, count: 0 };
    const heap = {
      limitBytes: Infinity,
      usedBytes: () => 500 * mebibyte + seen.garbageBytes,
      recordGarbage: () => undefined,
      collect: () => void Object.assign(seen, { garbageBytes: 0, count: seen.count + 1 }),
    };
    const garbage = new PromotedGarbage({ heap, monotonicMs: () => (seen.count * pauseMs) as MonotonicMs });

    for (let left = 800; left > 0; left -= 1) {
      seen.garbageBytes += promotedShare * mebibyte;
      garbage.record(mebibyte);
    }
    expect(seen.count).toBe(count);
  },
);
