import { completeWork } from "../async/sliced-work.ts";
import { expect, test } from "bun:test";
import * as fc from "fast-check";
import { PeakMap } from "./peak-map.ts";

const key = fc.string({ unit: fc.constantFrom("a", "b", "/", "\uffff"), maxLength: 5 });
const step = fc.oneof(
  fc.record({ kind: fc.constant("set" as const), key, value: fc.integer({ min: 1, max: 50 }) }),
  fc.record({ kind: fc.constant("drop" as const), value: fc.integer({ min: 0, max: 50 }) }),
);

test("matches a naive map with a full scan", async () => {
  await fc.assert(
    fc.property(fc.array(step, { maxLength: 60 }), fc.array(key, { maxLength: 5 }), (steps, prefixes) => {
      const clever = new PeakMap();
      let plain = new Map<string, number>();
      for (const one of steps) {
        const copy = clever.clone();
        const before = [...copy.entries()];
        if (one.kind === "set") {
          clever.set(one.key, one.value);
          plain.set(one.key, one.value);
        } else {
          completeWork(clever.dropThrough(one.value));
          plain = new Map([...plain].filter(([, value]) => value > one.value));
        }
        expect([...copy.entries()]).toEqual(before);
        expect([...clever.entries()]).toEqual([...plain].sort(([a], [b]) => (a < b ? -1 : 1)));
        expect(clever.size).toBe(plain.size);
        for (const prefix of ["", ...prefixes]) {
          const meant = [...plain].filter(([name]) => name.startsWith(prefix)).map(([, value]) => value);
          expect(clever.peak(prefix)).toBe(Math.max(0, ...meant));
        }
      }
    }),
  );
});

test("stays balanced for sorted inserts", () => {
  const map = new PeakMap();
  for (let i = 0; i < 100_000; i += 1) map.set(String(i).padStart(6, "0"), i);
  completeWork(map.dropThrough(50_000));
  // A degenerate tree would overflow the stack.
  expect(map.size).toBe(49_999);
  expect(map.peak("09999")).toBe(99_999);
});
