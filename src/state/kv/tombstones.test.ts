import { completeWork } from "../../lib/async/sliced-work.ts";
import { expect, test } from "bun:test";
import * as fc from "fast-check";
import type { ByteString } from "../../lib/bytes/byte-string.ts";
import { DirEntry } from "../../wire/kv/structs.ts";
import { kvReap, tombstones, tombstoneAddedTopic } from "./tombstones.ts";
import { kvDelete, kvSet } from "./kv.ts";
import { kvDeleteTree } from "../testing/at-once.ts";
import { StateStore } from "../store/store.ts";
import { WatchSet } from "../store/watch.ts";
import { listingOf } from "./testing/listing.ts";

const set = (store: StateStore, index: number, key: string): void =>
  void kvSet(store, index, DirEntry.make({ Key: key as ByteString, Flags: BigInt(index) }));
const indexOf = (store: StateStore, prefix: string): number => listingOf(store, prefix).index;

test("the index of a listing never decreases, and rises when the listing changes", async () => {
  const key = fc.string({ unit: fc.constantFrom("a", "b"), minLength: 1, maxLength: 3 });
  const op = fc.tuple(fc.constantFrom("set", "set", "delete", "tree", "reap"), key, fc.nat(3));
  const prefixes = ["", "a", "b", "aa", "ab", "aab", "aba"];
  const holds = (ops: readonly (readonly [string, string, number])[]): void => {
    const store = new StateStore();
    const read = () => prefixes.map((one) => [indexOf(store, one), listingOf(store, one).entries] as const);
    for (const [at, [verb, name, amount]] of ops.entries()) {
      const before = read();
      if (verb === "set") set(store, at + 1, name);
      else if (verb === "delete") kvDelete(store, at + 1, name);
      else if (verb === "tree") kvDeleteTree(store, at + 1, name.slice(0, amount));
      else completeWork(kvReap(store, at - amount));
      for (const [position, [index, entries]] of read().entries()) {
        const [was = 0, had = []] = before[position] ?? [];
        expect(index).toBeGreaterThanOrEqual(Bun.deepEquals(entries, had) ? was : was + 1);
      }
    }
  };
  await fc.assert(fc.property(fc.array(op, { maxLength: 30, size: "max" }), holds), { numRuns: 300 });
});

test.each([
  { deletedCount: 100, tombstonesLeft: 1, otherIndex: 1 },
  { deletedCount: 3000, tombstonesLeft: 0, otherIndex: 6002 },
])(
  "a reap of $deletedCount tombstones leaves $tombstonesLeft",
  ({ deletedCount, tombstonesLeft, otherIndex }) => {
    const store = new StateStore();
    set(store, 1, "other/key");
    set(store, 2, "jobs/stays");
    for (let at = 1; at <= deletedCount; at += 1) {
      set(store, 2 * at + 1, `jobs/${at}`);
      kvDelete(store, 2 * at + 2, `jobs/${at}`);
    }
    const last = indexOf(store, "jobs/");
    completeWork(kvReap(store, last));
    expect([tombstones.read(store).size, indexOf(store, "jobs/"), indexOf(store, "other/")]).toEqual([
      tombstonesLeft,
      last,
      otherIndex,
    ]);
  },
);

test("a deletion wakes the tombstone collector, and a reap does not", () => {
  const store = new StateStore();
  const wakes = (command: () => void): boolean => {
    const watch = new WatchSet();
    watch.topic(tombstoneAddedTopic);
    let isWoken = false;
    using _ = store.watches.watch(watch, () => (isWoken = true));
    command();
    store.commit();
    return isWoken;
  };
  expect(wakes(() => kvSet(store, 1, DirEntry.make({ Key: "a" as ByteString })))).toBe(false);
  expect(wakes(() => kvDelete(store, 2, "a"))).toBe(true);
  expect(wakes(() => completeWork(kvReap(store, 2)))).toBe(false);
});
