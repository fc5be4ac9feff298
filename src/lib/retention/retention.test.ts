import { expect, test } from "bun:test";
import * as fc from "fast-check";
import { ManualClock } from "../testing/manual-clock.ts";
import { Recurrence } from "./recurrence.ts";
import { Retention } from "./retention.ts";

test("maps share one budget, and release each value once", async () => {
  const step = fc.record({ map: fc.nat(1), key: fc.nat(30), bytes: fc.nat(9_000), isDelete: fc.boolean() });
  await fc.assert(
    fc.property(fc.array(step, { maxLength: 200 }), (steps) => {
      const retention = new Retention(40_000);
      const held = new Set<object>();
      const maps = [0, 1].map(() =>
        retention.map<number, object>((value) => expect(held.delete(value)).toBe(true)),
      );
      for (const one of steps) {
        if (one.isDelete) maps[one.map]!.delete(one.key);
        else maps[one.map]!.set(one.key, [...held.add({ ...one })].at(-1)!, one.bytes);
        expect(retention.bytes).toBeLessThanOrEqual(40_000);
        expect(maps[0]!.size + maps[1]!.size).toBe(held.size);
      }
      for (const map of maps) map.clear();
      expect([retention.bytes, held.size]).toEqual([0, 0]);
    }),
  );
});

test("an entry beyond the budget stays until the next one", () => {
  const map = new Retention(10_000).map<string, number>();
  map.set("large", 1, 50_000);
  expect(map.get("large")).toBe(1);
  map.set("small", 2);
  expect([map.get("large"), map.get("small")]).toEqual([undefined, 2]);
});

test("a cycle through more entries than fit still hits", () => {
  const map = new Retention(1_000 * 1024).map<number, number>();
  let hits = 0;
  for (let at = 0; at < 12_000; at += 1) {
    if (map.get(at % 1_200) === undefined) map.set(at % 1_200, at);
    else hits += 1;
  }
  expect(hits).toBeGreaterThan(4_000);
});

test("a value is derived once for each source and variant", () => {
  const retention = new Retention();
  const source = {};
  const first = retention.derive(source, "a", () => ({}));
  expect(retention.derive(source, "a", () => ({}))).toBe(first);
  expect(retention.derive(source, "b", () => ({}))).not.toBe(first);
});

test("idle entries end after three sweeps", () => {
  const clock = new ManualClock();
  const retention = new Retention();
  const map = retention.map<string, number>();
  using _ = retention.sweepWith(clock);
  map.set("idle", 1);
  map.set("used", 2);
  clock.advance(20_000);
  expect([map.size, map.get("used")]).toEqual([2, 2]);
  clock.advance(10_000);
  expect([map.get("idle"), map.get("used")]).toEqual([undefined, 2]);
});

test("two requests that share a slot are both admitted", () => {
  const recurrence = new Recurrence();
  const waiting = new Set([5, 5 + 2 ** 20]);
  for (let round = 0; round < 20; round += 1) {
    for (const hash of waiting) if (recurrence.admits(hash)) waiting.delete(hash);
  }
  expect(waiting.size).toBe(0);
});

test("a cache that cannot evict takes no more than its share from the maps", () => {
  const retention = new Retention(40_000);
  const reservation = retention.reserve(3 / 4);
  const map = retention.map<number, string>();
  for (let key = 0; key < 5; key += 1) map.set(key, "");
  const { bytes } = retention;
  reservation.resize(50_000);
  expect(map.size).toBe(5);
  reservation.resize(0);
  expect(retention.bytes).toBe(bytes);
});

test("full reservations leave an eighth of the budget to the maps", () => {
  const retention = new Retention(80_000);
  const all = [3 / 4, 1 / 8, 1 / 8, 1 / 8].map((share) => retention.reserve(share));
  for (const reservation of all) reservation.resize(80_000);
  expect(retention.bytes).toBe(70_000);
  for (const reservation of all) reservation.resize(0);
  expect(retention.bytes).toBe(0);
});

test("a value that derives from two objects ends with either", async () => {
  const [retention, list] = [new Retention(), {}];
  const values = Array.from({ length: 200 }, () => new WeakRef(retention.derive(list, [], () => ({}))));
  const kept = retention.derive(list, values, () => ({}));
  await Bun.sleep(0);
  Bun.gc(true);
  expect(values.filter((one) => one.deref() !== undefined).length).toBeLessThan(100);
  expect(retention.derive(list, values, () => ({}))).toBe(kept);
});

test("large entries evict protected ones only beyond their share", () => {
  const retention = new Retention(160 * 1024);
  const small = retention.map<number, number>(undefined, { isProtected: true });
  const large = retention.map<number, number>();
  for (let at = 0; at < 50; at += 1) small.set(at, at);
  for (let at = 0; at < 50; at += 1) large.set(at, at, 200_000);
  expect([small.size, large.size]).toEqual([10, 1]);
});
