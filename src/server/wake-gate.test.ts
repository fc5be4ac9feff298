import { expect, test } from "bun:test";
import { setImmediate } from "node:timers/promises";
import { monotonicMs, type Clock } from "../lib/clock.ts";
import { ManualClock } from "../lib/testing/manual-clock.ts";
import { WakeGate } from "./wake-gate.ts";

/** Returns the sizes of the groups in which queries of the given cost pass. */
async function groupsOf(queryCount: number, costMs: number): Promise<number[]> {
  const timers = new ManualClock();
  const passed: number[] = [];
  const clock: Clock = Object.assign(new ManualClock(), {
    monotonicMs: () => monotonicMs(passed.length * costMs),
    after: timers.after.bind(timers),
  });
  const gate = new WakeGate();
  const all = Array.from({ length: queryCount }, (_, at) => at);
  for (const one of all) void gate.enter(clock).then(() => passed.push(one));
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
