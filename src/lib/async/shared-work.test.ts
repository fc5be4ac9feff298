import { expect, test } from "bun:test";
import { SharedWork } from "./shared-work.ts";
import { startWork } from "./sliced-work.ts";
import { completeWork, type SlicedWork } from "./sliced-work.ts";

test("one consumer completes shared work for another that has paused", () => {
  let steps = 0;
  function* count(): SlicedWork<number> {
    while ((steps += 1) < 5) yield;
    return steps;
  }
  const shared = new SharedWork(count());
  const paused = startWork(shared.join());
  expect(steps).toBe(0);
  expect([completeWork(shared.join()), completeWork(paused), shared.join()]).toEqual([5, 5, 5]);
});

test("each consumer of shared work gets its error", () => {
  function* fail(): SlicedWork<number> {
    yield;
    throw new Error("broken");
  }
  const shared = new SharedWork(fail());
  for (const work of [shared.join(), shared.join()]) expect(() => completeWork(work)).toThrow("broken");
});
