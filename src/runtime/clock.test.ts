import { expect, test } from "bun:test";
import { pendingTimers, systemClock } from "./clock.ts";

test("timers are counted until they fire or are disposed of, once each", async () => {
  const before = pendingTimers();
  const never = systemClock.after(60_000, () => undefined);
  const soon = new Promise<number>((resolve) => {
    const timer = systemClock.after(1, () => {
      timer[Symbol.dispose]();
      resolve(pendingTimers());
    });
  });
  expect(pendingTimers() - before).toBe(2);
  expect((await soon) - before).toBe(1);
  never[Symbol.dispose]();
  never[Symbol.dispose]();
  expect(pendingTimers() - before).toBe(0);
});

test("a timer with a fractional delay does not fire early", async () => {
  for (let round = 0; round < 10; round += 1) {
    const startMs = systemClock.monotonicMs();
    await new Promise<void>((resolve) => void systemClock.after(1.99, resolve));
    expect(systemClock.monotonicMs() - startMs).toBeGreaterThanOrEqual(1.99);
  }
});
