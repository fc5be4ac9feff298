import { expect, test } from "bun:test";
import { ManualClock } from "../testing/manual-clock.ts";
import { rejection } from "../testing/rejection.ts";
import { nextIndex, runBlockingQueries } from "./blocking-queries.ts";

test("rests after results, backs off after failures, and does not block on a stale or restored index", async () => {
  const clock = new ManualClock();
  const ending = new AbortController();
  const replies = [5, undefined, undefined, 7, 3, undefined, 4];
  const sent: (readonly [atMs: number, index: number])[] = [];
  const startMs = clock.monotonicMs();
  const running = runBlockingQueries<number>({
    clock,
    signal: ending.signal,
    query: async (index = 0) => {
      sent.push([clock.monotonicMs() - startMs, index]);
      const reply = replies.shift();
      if (replies.length === 0) ending.abort();
      if (reply === undefined) throw new Error("no leader");
      return nextIndex(index, reply);
    },
    failed: (_, retry) => 100 * (retry + 1),
    restMs: () => 10,
  });
  await clock.pass(1_000);
  await running;
  expect(sent.map(([atMs]) => atMs)).toEqual([0, 10, 110, 310, 320, 330, 430]);
  expect(sent.map(([, index]) => index)).toEqual([0, 5, 0, 0, 7, 0, 0]);
  expect(clock.timerCount).toBe(0);
});

test("a failure that the caller rethrows ends the loop", async () => {
  const denied = new Error("denied");
  const running = runBlockingQueries({
    clock: new ManualClock(),
    signal: new AbortController().signal,
    query: () => Promise.reject(denied),
    failed: (error) => {
      throw error;
    },
  });
  expect(await rejection(running)).toThrow("denied");
});
