import { expect, mock, test } from "bun:test";
import { Heap } from "./heap.ts";
import { ManualClock } from "../testing/manual-clock.ts";

const mebibyte = 1024 * 1024;

test.each([
  { promotedShare: 0, pauseMs: 10, count: 0 },
  { promotedShare: 0.5, pauseMs: 10, count: 11 },
  { promotedShare: 0.5, pauseMs: 1_000, count: 2 },
])(
  "collects $count times in 800 MiB if $promotedShare of it stays, and a pause takes $pauseMs ms",
  ({ promotedShare, pauseMs, count }) => {
    const seen = { garbageBytes: 0, count: 0 };
    const memory = {
      limitBytes: () => Infinity,
      usedBytes: () => 500 * mebibyte + seen.garbageBytes,
      collectInBackground: mock(),
      collect: () => void Object.assign(seen, { garbageBytes: 0, count: seen.count + 1 }),
    };
    const heap = new Heap(memory, { monotonicMs: () => seen.count * pauseMs, after: mock() });

    for (let left = 800; left > 0; left -= 1) {
      seen.garbageBytes += promotedShare * mebibyte;
      heap.recordForwarded(mebibyte);
    }
    expect(seen.count).toBe(count);
  },
);

function memoryAt(percent: number) {
  return { limitBytes: () => 100, usedBytes: () => percent, collect: mock(), collectInBackground: mock() };
}

test("a stream requests a background collection every 12 MiB", () => {
  const memory = memoryAt(0);
  const heap = new Heap(memory, new ManualClock());

  for (let left = 35; left > 0; left -= 1) heap.recordGarbage(mebibyte);
  expect(memory.collectInBackground).toHaveBeenCalledTimes(2);
  expect(memory.collect).not.toHaveBeenCalled();
});

test.each([
  { percent: 50, count: 0 },
  { percent: 51, count: 1 },
])("at $percent percent of the limit, dropped data is collected $count times", ({ percent, count }) => {
  const memory = memoryAt(percent);
  const clock = new ManualClock();

  new Heap(memory, clock).collectSoonIfHalfFull();
  expect(memory.collect).not.toHaveBeenCalled();
  clock.advance(0);
  expect(memory.collect).toHaveBeenCalledTimes(count);
});

test.each([
  { percent: 94, count: 0 },
  { percent: 95, count: 1 },
])("at $percent percent of the limit, a guarded input causes $count collections", ({ percent, count }) => {
  const memory = memoryAt(percent);

  expect(new Heap(memory, new ManualClock()).collectIfNearlyFull(100)).toBe(count > 0);
  expect(memory.collect).toHaveBeenCalledTimes(count);
});
