import { expect, test } from "bun:test";
import { permitMsMax, RepeatPermits, usePermit } from "./repeat-permits.ts";
import { Retention } from "./retention.ts";
import { RepeatCache } from "./repeat-cache.ts";
import { ManualClock } from "../testing/manual-clock.ts";

function setUp() {
  const clock = new ManualClock();
  const table = new RepeatPermits(clock);
  const cache = new RepeatCache<string>(new Retention(16 * 1024 * 1024), () => table.words);
  const useCounts: number[] = [];
  const grant = (key: string, bytes = 1) => {
    while (!cache.wantsPermit(key));
    const open = table.open((count) => useCounts.push(count));
    const permit = { ...open, validForMs: 100 };
    cache.store(key, { value: `for ${key}`, bytes, permit, sentMs: 1_000 });
    return permit;
  };
  return { clock, table, cache, useCounts, grant };
}

test("repeats a response until its permit is revoked, and reports the uses once", () => {
  const { cache, useCounts, grant } = setUp();
  const permit = grant("a");
  expect([cache.find("a", 1_000), cache.find("a", 1_001), cache.find("b", 1_001)]).toEqual([
    "for a",
    "for a",
    undefined,
  ]);
  permit.revoke();
  permit.revoke();
  expect(cache.find("a", 1_002)).toBeUndefined();
  expect(useCounts).toEqual([2]);
});

test("a permit expires on the holder's clock while the main thread is stalled", () => {
  const { cache, grant } = setUp();
  grant("a");
  expect([cache.find("a", 1_099), cache.find("a", 1_100)]).toEqual(["for a", undefined]);
});

test("the table revokes permits at their maximum age, and before it reuses a slot", () => {
  const { clock, table, useCounts, grant } = setUp();
  grant("a");
  clock.advance(permitMsMax);
  expect(useCounts).toEqual([0]);
  const permit = grant("b");
  while (table.open(() => undefined).slot !== permit.slot);
  expect([usePermit(table.words, permit), useCounts]).toEqual([false, [0, 0]]);
});

test("a request backs off while its permits go unused", () => {
  const { cache } = setUp();
  const attempts = Array.from({ length: 20 }, (_, at) => at).filter(() => cache.wantsPermit("a"));
  expect(attempts).toEqual([1, 3, 7, 15]);
});
