import { expect, test } from "bun:test";
import { withRetries } from "./http-retry.ts";
import { ManualClock } from "./testing/manual-clock.ts";

test.each([
  ["7", [0, 7]],
  ["Sun, 06 Nov 1994 08:49:37 GMT", [0, 7]],
  ["Sunday, 06-Nov-94 08:49:37 GMT", [0, 7]],
  ["Sun Nov  6 08:49:37 1994", [0, 7]],
  ["Sun, 06 Nov 1994 09:00:00 GMT", [0]],
  ["Sun, 06 Nov 1994 08:00:00 GMT", [0, 0]],
  ["soon", [0, 0]],
])("with Retry-After %j, sends at the seconds %j", async (header, expected) => {
  const clock = new ManualClock(Date.UTC(1994, 10, 6, 8, 49, 29));
  const startMs = clock.wallMs();
  const reply = { status: 429, headers: { "retry-after": header }, body: "" };
  const seconds: number[] = [];
  const send = async () => {
    seconds.push(Math.floor((clock.wallMs() - startMs) / 1_000));
    return reply;
  };
  const policy = { retriesMax: 1, firstMs: 10, maxMs: 30_000, isTransient: () => true };
  const last = withRetries(send, policy, { clock, rng: { below: () => 0 } });
  await clock.pass(10_000);
  expect(await last).toBe(reply);
  expect<unknown>(seconds).toEqual(expected);
});
