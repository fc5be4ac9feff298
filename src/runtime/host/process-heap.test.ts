import { expect, test } from "bun:test";
import { MemoryGuard, MemoryLimitError } from "../../lib/scheduling/memory-guard.ts";
import { ManualClock } from "../../lib/testing/manual-clock.ts";
import { ProcessHeap } from "./process-heap.ts";

test("a guard follows a changed memory limit, and reads it once a second", async () => {
  const limit = { bytes: 1, readCount: 0 };
  const heap = new ProcessHeap(() => {
    limit.readCount += 1;
    return limit.bytes;
  });
  const clock = Object.assign(new ManualClock(), { heap });
  const step = (guard: MemoryGuard): void => {
    guard.recordBytes(2 ** 20);
    guard.requireRoom();
  };
  expect(() => step(new MemoryGuard(clock))).toThrow(MemoryLimitError);

  Object.assign(limit, { bytes: Infinity, readCount: 0 });
  const guard = new MemoryGuard(clock);
  for (let count = 0; count < 5; count += 1) step(guard);
  expect(limit.readCount).toBe(1);

  limit.bytes = 1;
  await clock.pass(1_000);
  expect(() => step(guard)).toThrow(MemoryLimitError);
});
