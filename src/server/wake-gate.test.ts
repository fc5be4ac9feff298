import { expect, test } from "bun:test";
import { ManualClock } from "../lib/testing/manual-clock.ts";
import { WakeGate } from "./wake-gate.ts";

test("a few waiters pass immediately, and many pass in ordered groups", async () => {
  const clock = new ManualClock();
  const gate = new WakeGate();
  const gone: number[] = [];
  const enter = (from: number, through: number): void => {
    for (let one = from; one < through; one += 1) {
      const turn = gate.enter(clock);
      if (turn === undefined) gone.push(one);
      else void turn.then(() => gone.push(one));
    }
  };
  enter(0, 60);
  expect(gone).toHaveLength(60);
  await clock.pass(10);
  enter(60, 400);
  const counts = [gone.length];
  enter(400, 410);
  while (gone.length < 410 && counts.length < 20) {
    await clock.pass(1);
    counts.push(gone.length);
  }
  expect(counts.length).toBeGreaterThan(5);
  expect(Math.max(...counts.map((count, at) => count - (counts[at - 1] ?? 60)))).toBeLessThan(100);
  expect(gone).toEqual(Array.from({ length: 410 }, (_, at) => at));
  await clock.pass(10);
  expect(gate.enter(clock)).toBeUndefined();
  expect(clock.timerCount).toBe(0);
});
