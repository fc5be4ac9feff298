import { expect, test } from "bun:test";
import { setImmediate } from "node:timers/promises";
import { monotonicMs, type Clock } from "../clock.ts";
import { ManualClock } from "../testing/manual-clock.ts";
import { SlicedResult, type SlicedWork } from "./sliced-work.ts";
import { TimeSlicer, withSlicer } from "./time-slicer.ts";

/** Returns the sizes of the groups in which queries of the given cost pass. */
async function groupsOf(queryCount: number, costMs: number): Promise<number[]> {
  const timers = new ManualClock();
  const passed: number[] = [];
  const clock: Clock = Object.assign(new ManualClock(), {
    monotonicMs: () => monotonicMs(passed.length * costMs),
    after: (_delayMs: number, run: () => void) => timers.after(1, run),
  });
  const slicer = new TimeSlicer(clock);
  const all = Array.from({ length: queryCount }, (_, at) => at);
  for (const one of all) void slicer.next().then(() => passed.push(one));
  const sizes: number[] = [];
  for (let before = 0; timers.timerCount > 0; timers.advance(1)) {
    await setImmediate();
    sizes.push(passed.length - before);
    before = passed.length;
  }
  expect(passed).toEqual(all);
  return sizes;
}

test.each([
  { queryCount: 60, costMs: 0, sizes: [60] },
  { queryCount: 600, costMs: 0, sizes: [256, 256, 88] },
  { queryCount: 10, costMs: 1, sizes: [4, 4, 2] },
  { queryCount: 3, costMs: 50, sizes: [1, 1, 1] },
])("$queryCount queries of $costMs ms pass in ordered groups", async ({ queryCount, costMs, sizes }) => {
  expect(await groupsOf(queryCount, costMs)).toEqual([...sizes]);
});

test("long computations share one slice", async () => {
  const timers = new ManualClock();
  let spentMs = 0;
  const clock = withSlicer({
    monotonicMs: () => monotonicMs(spentMs),
    wallMs: () => timers.wallMs(),
    after: (_delayMs, run) => timers.after(1, run),
  });
  function* work(): SlicedWork<void> {
    for (;;) yield void (spentMs += 1);
  }
  for (let count = 0; count < 20; count += 1) void new SlicedResult(clock, work()).done();
  await setImmediate();
  const beforeMs = spentMs;
  timers.advance(1);
  await setImmediate();
  expect(spentMs - beforeMs).toBe(4);
});
