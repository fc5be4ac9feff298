import { expect, test } from "bun:test";
import * as fc from "fast-check";
import { seededRng } from "../../../lib/rng.ts";
import { ProbeRing } from "./probe-ring.ts";

const all = { mayProbe: () => true, isGone: () => false, forgotten: () => undefined };

test("SWIM 4.3: each round visits every node once, in a new order", () => {
  const ring = new ProbeRing<number>(seededRng(1));
  for (let i = 0; i < 50; i += 1) ring.add(i);
  const rounds = Array.from({ length: 4 }, () => Array.from({ length: 50 }, () => ring.next(all)));
  const everyone = Array.from({ length: 50 }, (_, i) => i);
  for (const round of rounds) expect(round.toSorted((a, b) => Number(a) - Number(b))).toEqual(everyone);
  expect(new Set(rounds.map((round) => round.join())).size).toBe(4);
});

test("SWIM 4.3: no node waits longer than 2n − 1 probes", async () => {
  await fc.assert(
    fc.property(fc.integer(), fc.integer({ min: 1, max: 20 }), (seed, n) => {
      const ring = new ProbeRing<number>(seededRng(seed));
      for (let i = 0; i < n; i += 1) ring.add(i);
      const last = new Map<number, number>();
      for (let turn = 1; turn <= 10 * n; turn += 1) {
        const item = ring.next(all) ?? -1;
        expect(turn - (last.get(item) ?? 0)).toBeLessThanOrEqual(2 * n - 1);
        last.set(item, turn);
      }
      expect(last.size).toBe(n);
    }),
  );
});

test("skips ineligible nodes and returns undefined if none is eligible", () => {
  const ring = new ProbeRing<string>(seededRng(2));
  for (const name of ["a", "b", "c"]) ring.add(name);
  expect(ring.next({ ...all, mayProbe: (name) => name === "b" })).toBe("b");
  expect(ring.next({ ...all, mayProbe: (name) => name === "b" })).toBe("b");
  expect(ring.next({ ...all, mayProbe: () => false })).toBeUndefined();
  expect(new ProbeRing<string>(seededRng(1)).next(all)).toBeUndefined();
});

test("reaps nodes at the end of a round", () => {
  const ring = new ProbeRing<number>(seededRng(3));
  for (let i = 0; i < 6; i += 1) ring.add(i);
  const forgotten: number[] = [];
  const o = {
    mayProbe: () => true,
    isGone: (i: number) => i % 2 === 0,
    forgotten: (i: number) => void forgotten.push(i),
  };
  for (let turn = 0; turn < 7; turn += 1) ring.next(o);
  expect(forgotten.toSorted((a, b) => a - b)).toEqual([0, 2, 4]);
  expect(ring.items.toSorted((a, b) => a - b)).toEqual([1, 3, 5]);
});

test("inserts a new node at a random position", () => {
  const positions = Array.from({ length: 200 }, (_, seed) => {
    const ring = new ProbeRing<number>(seededRng(seed));
    for (let i = 0; i < 10; i += 1) ring.add(i);
    return ring.items.indexOf(9);
  });
  for (let position = 0; position < 10; position += 1) {
    expect(positions.filter((at) => at === position).length).toBeGreaterThan(5);
  }
});

test("pick returns up to count distinct matching items", async () => {
  await fc.assert(
    fc.property(fc.integer(), fc.nat(30), fc.nat(6), (seed, n, count) => {
      const ring = new ProbeRing<number>(seededRng(seed));
      for (let i = 0; i < n; i += 1) ring.add(i);
      const picked = ring.pick(count, (i) => i % 3 !== 0);
      expect(new Set(picked).size).toBe(picked.length);
      expect(picked.length).toBeLessThanOrEqual(count);
      expect(picked.every((i) => i % 3 !== 0)).toBe(true);
    }),
  );
});

test("finds the only live node also when most nodes are reaped on the way", () => {
  for (let seed = 0; seed < 20; seed += 1) {
    const ring = new ProbeRing<number>(seededRng(seed));
    for (let i = 0; i < 20; i += 1) ring.add(i);
    const onlyZero = { ...all, mayProbe: (item: number) => item === 0, isGone: (item: number) => item > 1 };
    expect([ring.next(onlyZero), ring.next(onlyZero)]).toEqual([0, 0]);
  }
});
