import { expect, test } from "bun:test";
import { VendorFixture } from "../../../../test/support/vendor-fixture.ts";
import { rejection } from "../../../lib/testing/rejection.ts";
import { poll } from "./poll.ts";

/** Polls for a value that never comes, and returns the time of each request. */
async function requestTimes(abortMs?: number): Promise<readonly number[]> {
  const world = new VendorFixture();
  const { clock } = world;
  const stopping = new AbortController();
  if (abortMs !== undefined) clock.after(abortMs, () => stopping.abort());

  const startMs = clock.monotonicMs();
  const times: number[] = [];
  const polling = poll({ clock, signal: stopping.signal }, "a result", async () => {
    times.push(clock.monotonicMs() - startMs);
    return undefined;
  });
  expect(await rejection(world.finish(polling))).toThrow("gave up waiting for a result");
  return times;
}

test("pauses grow from 100 ms to 5 s, and no request begins after two minutes", async () => {
  const times = await requestTimes();
  expect(times.slice(0, 8)).toEqual([0, 100, 300, 700, 1_500, 3_100, 6_300, 11_300]);
  expect(times.at(-1)).toBeWithin(115_000, 120_000);
});

test.each([
  { abortMs: 50, expected: [0] },
  { abortMs: 500, expected: [0, 100, 300] },
])("no request follows an abort after $abortMs ms", async ({ abortMs, expected }) => {
  expect(await requestTimes(abortMs)).toEqual([...expected]);
});
