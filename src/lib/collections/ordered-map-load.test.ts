import { expect, test } from "bun:test";
import { bulkLoad, SortedTree } from "./sorted-tree.ts";
import { completeWork } from "../async/sliced-work.ts";
import { OrderedMap } from "./ordered-map.ts";

const numbers = Array.from({ length: 3_000 }, (_, at) => at);
const rising = numbers.map((at) => `k${String(at).padStart(5, "0")}`);

test.each([
  { what: "in rising order", keys: rising },
  { what: "in any order", keys: rising.toReversed() },
  { what: "with one twice", keys: [...rising.slice(0, 10), rising[3]!, ...rising.slice(10)] },
])("load takes only ascending keys, here $what, and the map stays mutable", ({ keys }) => {
  const [many, single] = [new OrderedMap<number>(), new OrderedMap<number>()];
  expect(completeWork(many.load(keys, [...keys.keys()]))).toBe(keys === rising);
  if (many.size === 0) keys.forEach((key, at) => many.set(key, at));
  keys.forEach((key, at) => single.set(key, at));
  expect([...many.entries()]).toEqual([...single.entries()]);
  const copy = many.clone();
  expect(completeWork(many.load(["zz"], [0]))).toBe(false);
  many.set("k00001", -1);
  many.set("zz", -2);
  many.delete("k00002");
  expect([many.get("k00001"), many.get("zz"), many.size]).toEqual([-1, -2, single.size]);
  expect([...copy.entries()]).toEqual([...single.entries()]);
});

test.each([0, 1, 32, 33, 53, 832, 833, 30_000])("a bulk load of %d keys builds a valid tree", (count) => {
  const keys = Array.from({ length: count }, (_, at) => at);
  const tree = new SortedTree<number, number>();
  completeWork(bulkLoad(tree, keys, keys));
  tree.checkValid();
  expect(tree.keysArray()).toEqual(keys);
  for (const key of keys) if (key % 3 > 0) tree.delete(key);
  tree.checkValid();
  expect(tree.valuesArray()).toEqual(keys.filter((key) => key % 3 === 0));
});
