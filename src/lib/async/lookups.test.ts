import { describe, expect, test } from "bun:test";
import { ManualClock } from "../testing/manual-clock.ts";
import { excludingLookups, LookupMeter, lookupMsMax, SharedLookups } from "./lookups.ts";
import { pause } from "./pause.ts";

/** Advances the clock in steps of 100 ms until `work` settles. Returns its value or error, and the time it took. */
async function timed(clock: ManualClock, work: Promise<unknown>): Promise<readonly [string, number]> {
  let result: string | undefined;
  void work.then(String, String).then((text) => (result = text));
  for (let tookMs = 0; ; tookMs += 100) {
    for (let turn = 0; turn < 30; turn += 1) await Promise.resolve();
    if (result !== undefined) return [result, tookMs];
    clock.advance(100);
  }
}

describe("shared lookups", () => {
  function setUp() {
    const clock = new ManualClock();
    const lookups = new SharedLookups<readonly string[]>(clock);
    const resolve = (answer: string, delayMs: number, name = "a") =>
      timed(
        clock,
        lookups.resolve(name, async () => {
          await pause(clock, delayMs);
          if (answer === "failure") throw new Error(answer);
          return [answer];
        }),
      );
    return { clock, resolve, wait: (delayMs: number) => timed(clock, pause(clock, delayMs)) };
  }

  test("never reuse a prompt answer", async () => {
    const { resolve } = setUp();
    await resolve("old", 400);
    expect(await resolve("new", 5_000)).toEqual(["new", 5_000]);
  });

  test("reuse a slow answer while the next lookup of that name is slow, which then replaces it", async () => {
    const { resolve, wait } = setUp();
    await resolve("old", 5_000);
    expect(await resolve("other", 5_000, "b")).toEqual(["other", 5_000]);
    expect(await resolve("new", 5_000)).toEqual(["old", 500]);
    expect((await resolve("unused", 0))[0]).toBe("old");

    await wait(5_000);
    expect(await resolve("newer", 5_000)).toEqual(["new", 500]);
  });

  test.each([
    ["new", "new"],
    ["failure", "Error: failure"],
  ])("forget a slow answer after a prompt result: %s", async (answer, text) => {
    const { resolve } = setUp();
    await resolve("old", 5_000);
    expect(await resolve(answer, 100)).toEqual([text, 100]);
    expect(await resolve("last", 5_000)).toEqual(["last", 5_000]);
  });

  test("forget a slow answer after five minutes", async () => {
    const { clock, resolve } = setUp();
    await resolve("old", 5_000);
    clock.advance(300_000);
    expect(await resolve("new", 5_000)).toEqual(["new", 5_000]);
  });
});

test.each([
  [[], 2_000],
  [[300], 2_300],
  [[5_000], 7_000],
  [[5_000, 3_000], 7_000],
  [[10 * lookupMsMax], 2_000 + lookupMsMax],
])("beside lookups of %j ms, a timeout of 2 s ends after %d ms", async (durations, wantedMs) => {
  const clock = new ManualClock();
  const meter = new LookupMeter(clock);
  await timed(clock, meter.track(pause(clock, 1_000)));

  const timeout = pause(excludingLookups(clock, meter.totalMs), 2_000);
  for (const delayMs of durations) void meter.track(pause(clock, delayMs));
  expect((await timed(clock, timeout))[1]).toBe(wantedMs);
});

test("an extended timer can be cancelled", () => {
  const clock = new ManualClock();
  let lookupMs = 0;
  let hasFired = false;
  const timer = excludingLookups(clock, () => lookupMs).after(100, () => (hasFired = true));
  lookupMs = 50;
  clock.advance(100);
  timer[Symbol.dispose]();
  clock.advance(100);
  expect(hasFired).toBe(false);
});

test("a transport that measures no lookups keeps its clock", () => {
  const clock = new ManualClock();
  expect(excludingLookups(clock, undefined)).toBe(clock);
});
