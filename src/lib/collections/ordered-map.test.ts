import { expect, test } from "bun:test";
import * as fc from "fast-check";
import { completeWork } from "../async/sliced-work.ts";
import { OrderedMap } from "./ordered-map.ts";

const key = fc.string({ unit: fc.constantFrom("a", "b", "\u0000", "\ufffe", "\uffff"), maxLength: 4 });

test("a prefix gives the rows whose keys start with it, in order", async () => {
  await fc.assert(
    fc.property(fc.array(key), key, (keys, prefix) => {
      const map = new OrderedMap<string>();
      for (const one of keys) map.set(one, one);
      const wanted = [...new Set(keys)].filter((one) => one.startsWith(prefix)).sort();
      expect(map.valuesWithPrefix(prefix)).toEqual(wanted);
      expect([...map.withPrefix(prefix)]).toEqual(wanted.map((one) => [one, one]));
      expect(map.first()).toBe(keys.toSorted()[0]);
    }),
  );
});

test("a prefix is counted in a deep tree, after a load, writes and a clone", () => {
  const keys = Array.from({ length: 3_000 }, (_, at) => String(at)).sort();
  const loaded = new OrderedMap<string>();
  completeWork(loaded.load(keys, keys));
  const written = loaded.clone();
  for (const one of keys) if (Number(one) % 3 === 0 || one.startsWith("12")) written.delete(one);
  for (const one of keys) if (Number(one) % 2 === 0) written.set(`${one}\uffff`, one);
  for (const map of [loaded, written, new OrderedMap<string>()]) {
    for (const prefix of ["", "x", "\uffff", "2\uffff", ...keys.filter((one) => one.length < 4)]) {
      expect(map.countWithPrefix(prefix)).toBe(map.valuesWithPrefix(prefix).length);
    }
  }
});

test("clones and clones of clones stay independent, whichever is written first", () => {
  const first = new OrderedMap<number>();
  const empty = first.clone();
  completeWork(first.load(["a", "b"], [1, 2]));
  const second = first.clone();
  const third = second.clone();
  const fourth = first.clone();
  second.delete("a");
  first.set("a", 3);
  third.set("c", 4);
  const values = [empty, first, second, third, fourth].map((map) => [...map.values()]);
  expect(values).toEqual([[], [3, 2], [2], [1, 2, 4], [1, 2]]);
});

test("deleting ranges of a deep tree leaves the other keys, their count and all clones", async () => {
  const all = Array.from({ length: 3_000 }, (_, at) => String(at)).sort();
  const range = fc.tuple(fc.nat(), fc.nat(1_500), fc.boolean());
  await fc.assert(
    fc.property(fc.array(range), (ranges) => {
      const map = new OrderedMap<string>();
      completeWork(map.load(all, all));
      const keys = [...all];
      const copies: (readonly [OrderedMap<string>, string])[] = [];
      for (const [start, extra, isCloned] of ranges) {
        if (isCloned) copies.push([map.clone(), keys.join()]);
        const gone = keys.splice(start % Math.max(1, keys.length), 1 + extra);
        expect(map.deleteRange(gone[0] ?? "", gone.at(-1) ?? "")).toBe(gone.length);
        expect([map.size, map.valuesWithPrefix("").join()]).toEqual([keys.length, keys.join()]);
        expect(map.first()).toBe(keys[0]);
      }
      for (const [copy, joined] of copies) expect(copy.valuesWithPrefix("").join()).toBe(joined);
    }),
    { numRuns: 30 },
  );
});

test("a read sees each kind of write, in the map and not in its clone", async () => {
  const keys = ["a", "b", "c"];
  const name = fc.constantFrom(...keys);
  const step = fc.tuple(fc.constantFrom("set", "delete", "deleteRange", "load"), name, name);
  await fc.assert(
    fc.property(fc.array(step, { maxLength: 12 }), (steps) => {
      const map = new OrderedMap<number>();
      const expectStored = (one: OrderedMap<number>) => {
        const stored = new Map(one.entries());
        expect(keys.map((key) => one.get(key))).toEqual(keys.map((key) => stored.get(key)));
      };
      for (const [at, [kind, first, last]] of steps.entries()) {
        const clone = map.clone();
        if (kind === "set") map.set(first, at);
        else if (kind === "delete") map.delete(first);
        else if (kind === "deleteRange") map.deleteRange(first, last);
        else completeWork(map.load([first], [at]));
        expectStored(map);
        expectStored(clone);
      }
    }),
  );
});
