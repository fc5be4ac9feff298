import { expect, test } from "bun:test";
import type { SlicedWork } from "../../../lib/async/sliced-work.ts";
import { systemClock } from "../../../runtime/clock.ts";
import { WorkOrder } from "./work-order.ts";

test("short work waits for longer work before it, even if that fails, and otherwise runs at once", async () => {
  const order = new WorkOrder(systemClock);
  const ended: string[] = [];
  function* work(name: string, ms: number): SlicedWork<void> {
    for (const endMs = performance.now() + ms; performance.now() < endMs;) yield;
    ended.push(name);
    if (name === "long") throw new Error("invalid");
  }
  const results = Promise.allSettled([order.run(work("long", 10)), order.run(work("short", 0))]);
  expect((await results).map(({ status }) => status)).toEqual(["rejected", "fulfilled"]);
  const last = order.run(work("last", 0));
  expect(ended).toEqual(["long", "short", "last"]);
  await last;
});
