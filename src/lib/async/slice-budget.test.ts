import { expect, test } from "bun:test";
import { ManualClock } from "../testing/manual-clock.ts";
import { SliceBudget } from "./slice-budget.ts";

/** A task whose steps cost 1 ms each, with slices of 4 ms. */
function task() {
  const clock = new ManualClock();
  const deferred: (() => void)[] = [];
  const steps = { queued: 0, done: 0 };
  const step = (): boolean => {
    clock.spend(1);
    return (steps.done += 1) < steps.queued;
  };
  const run = (): void => {
    if (steps.done < steps.queued) budget.run(step);
  };
  const budget = new SliceBudget({ clock, sliceMs: 4, defer: (renew) => void deferred.push(renew) }, run);
  return {
    clock,
    steps,
    deferred,
    add: (count: number): void => {
      steps.queued += count;
      run();
    },
    poll: (): void => deferred.splice(0).forEach((renew) => renew()),
  };
}

test("a long call continues in later slices", () => {
  const { steps, add, poll } = task();
  add(10);
  const done = [steps.done];
  for (let count = 0; count < 2; count += 1) {
    poll();
    done.push(steps.done);
  }
  expect(done).toEqual([4, 8, 10]);
});

test("short calls share one slice", () => {
  const { steps, add, poll, deferred } = task();
  for (let count = 0; count < 7; count += 1) add(1);
  expect([steps.done, deferred.length]).toEqual([4, 1]);
  poll();
  expect([steps.done, deferred.length]).toEqual([7, 0]);
});

test("the time between two calls is not charged", () => {
  const { clock, steps, add, deferred } = task();
  add(1);
  clock.spend(100);
  add(2);
  expect([steps.done, deferred]).toEqual([3, []]);
});

test("a slice that ends with the work is renewed before the next call", () => {
  const { steps, add, poll } = task();
  add(4);
  poll();
  add(4);
  expect(steps.done).toBe(8);
});

test.each([
  { gapsMs: [20, 20, 20, 0], slices: [4, 20, 20, 4] },
  { gapsMs: [0, 900, 0], slices: [4, 4, 4] },
  { gapsMs: [900, 900], slices: [4, 50] },
])("other work of $gapsMs ms leads to slices of $slices ms", ({ gapsMs, slices }) => {
  const { clock, steps, add, poll } = task();
  add(1_000);
  const lengths = gapsMs.map((gapMs) => {
    const before = steps.done;
    clock.spend(gapMs);
    poll();
    return steps.done - before;
  });
  expect(lengths).toEqual([...slices]);
});
