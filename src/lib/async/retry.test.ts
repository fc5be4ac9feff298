import { expect, test } from "bun:test";
import { ManualClock } from "../testing/manual-clock.ts";
import { retry, type RetryPolicy } from "./retry.ts";

/** Starts work whose fourth attempt succeeds. */
function start(limits: (nowMs: number) => Partial<RetryPolicy>) {
  const clock = new ManualClock();
  const startMs = clock.monotonicMs();
  const times: number[] = [];
  const policy = { clock, isRetryable: () => true, retryMs: (count: number) => 10 * 2 ** count };
  const outcome = retry({ ...policy, ...limits(startMs) }, async () => {
    if (times.push(clock.monotonicMs() - startMs) < 4) throw new Error(`attempt ${times.length}`);
    return "done";
  }).catch(String);
  return { clock, times, outcome };
}

test.each<[string, (nowMs: number) => Partial<RetryPolicy>, number[], string]>([
  ["a success", () => ({}), [0, 10, 30, 70], "done"],
  ["the last retry", () => ({ retries: 1 }), [0, 10], "Error: attempt 2"],
  ["the deadline", (nowMs) => ({ endMs: nowMs + 70 }), [0, 10, 30], "Error: attempt 3"],
  ["a permanent error", () => ({ isRetryable: () => false }), [0], "Error: attempt 1"],
])("ends at %s", async (_, limits, ...expected) => {
  const { clock, times, outcome } = start(limits);
  await clock.pass(1_000);
  expect<unknown[]>([times, await outcome]).toEqual(expected);
});

test("an abort ends the delay, and no attempt follows", async () => {
  const stop = new AbortController();
  const { clock, outcome } = start(() => ({ signal: stop.signal }));
  await clock.pass(15);
  stop.abort();
  expect(await outcome).toBe("Error: attempt 2");
});
