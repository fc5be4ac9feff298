import { expect, test } from "bun:test";
import * as fc from "fast-check";
import { replaceState } from "../testing/replace-state.ts";
import type { Cloneable } from "./slot.ts";
import { keySeparator, Table } from "./table.ts";
import { StateStore } from "./store.ts";
import { nodes } from "../catalog/tables.ts";
import type { Scope } from "./scope.ts";
import { Cell } from "./cell.ts";
import { WatchSet } from "./watch.ts";

test("fires on each restore, but not on commits", () => {
  const store = new StateStore();
  let count = 0;
  const listening = store.watches.onReplaced(() => (count += 1));
  store.fire(nodes.topic);
  store.commit();
  expect(count).toBe(0);
  replaceState(store);
  replaceState(store);
  expect(count).toBe(2);
  listening[Symbol.dispose]();
  replaceState(store);
  expect(count).toBe(2);
});

interface Pet {
  readonly owner: string;
  readonly name: string;
  readonly tags: readonly string[];
  readonly chip?: string;
}
const pets = new Table<Pet, "byTag", "byChip">({
  name: "pets",
  level: "scope",
  key: ({ owner, name }) => owner + keySeparator + name,
  hasOwners: true,
  groups: { byTag: ({ tags }) => tags },
  unique: { byChip: ({ chip }) => chip },
});

const letter = fc.constantFrom("a", "ab", "b");
const pet = fc.record(
  { owner: letter, name: letter, tags: fc.array(letter, { maxLength: 3 }), chip: letter },
  { requiredKeys: ["owner", "name", "tags"] },
);
const write = fc.record({
  pet,
  peer: fc.constantFrom("", "east"),
  isDelete: fc.boolean(),
  isUndone: fc.boolean(),
});

/** Each read, and the same result computed from all rows. */
const reads: readonly (readonly [(scope: Scope) => unknown, (all: readonly Pet[]) => unknown])[] = [
  [(scope) => pets.get(scope, "a\0b"), (all) => all.find(({ owner, name }) => owner === "a" && name === "b")],
  [(scope) => pets.ownedBy(scope, "a"), (all) => all.filter(({ owner }) => owner === "a")],
  [(scope) => pets.list(scope, "byTag", "a"), (all) => all.filter(({ tags }) => tags.includes("a"))],
  [(scope) => pets.find(scope, "byChip", "a"), (all) => all.find(({ chip }) => chip === "a")],
];

test("a table's reads match its rows, and wake exactly when their result changes", async () => {
  const identities = (result: unknown): unknown[] => [result].flat();
  await fc.assert(
    fc.property(fc.array(write, { maxLength: 40 }), (writes) => {
      const store = new StateStore();
      for (const [at, { pet: row, peer, isDelete, isUndone }] of writes.entries()) {
        const readers = reads.map(([read, model]) => {
          const watch = new WatchSet();
          const reader = { read, model, before: identities(read(store.recording(watch))), isWoken: false };
          return { reader, watching: store.watches.watch(watch, () => (reader.isWoken = true)) };
        });
        const scope = store.peer(peer);
        const [rows, lastIndex] = [pets.all(scope), pets.lastIndex(scope)];
        store.atomically(
          () => (isDelete ? pets.delete(scope, at + 1, pets.spec.key(row)) : pets.put(scope, at + 1, row)),
          () => isUndone,
        );
        store.commit();
        if (isUndone) expect([pets.all(scope), pets.lastIndex(scope)]).toEqual([rows, lastIndex]);
        else if (!isDelete) expect(pets.lastIndex(scope)).toBe(at + 1);
        for (const { reader, watching } of readers) {
          watching[Symbol.dispose]();
          const after = identities(reader.read(store));
          expect(after).toEqual(identities(reader.model(pets.all(store))));
          const isSame =
            after.length === reader.before.length &&
            after.every((one, position) => one === reader.before[position]);
          expect(reader.isWoken).toBe(!isSame);
        }
      }
    }),
    { numRuns: 100 },
  );
});

test("a savepoint copies only the data that the command writes, however many scopes there are", () => {
  let copies = 0;
  const create = (): Cloneable => ({ clone: () => ((copies += 1), create()) });
  const counted = new Cell("counted", "scope", create);
  const store = new StateStore();
  for (let peer = 0; peer < 1_000; peer += 1) counted.write(store.peer(`p${peer}`));
  store.atomically(
    () => [counted.write(store.peer("p7")), counted.write(store.peer("p7"))],
    () => true,
  );
  expect(copies).toBe(1);
});

test("a recording scope cannot write, and a modified row is noticed", () => {
  const store = new StateStore();
  const row = { owner: "a", name: "b", tags: ["x"] };
  expect(() => pets.put(store.recording(new WatchSet()), 1, row)).toThrow("a read does not write");
  pets.put(store, 1, row);
  row.tags[0] = "y";
  expect(() => pets.delete(store, 2, "a\0b")).toThrow("a stored row has its index entries");
});

test("the readers of a table that is watched as a whole wake at a write of their row or value", () => {
  const table = new Table<Pet, never, "byChip">({
    name: "chipped-pets",
    level: "scope",
    key: ({ name }) => name,
    unique: { byChip: ({ chip }) => chip },
    isWatchedAsWhole: true,
  });
  const store = new StateStore();
  const woken: number[] = [];
  [(scope: Scope) => table.get(scope, "b"), (scope: Scope) => table.find(scope, "byChip", "c")].forEach(
    (read, at) => {
      const watch = new WatchSet();
      read(store.recording(watch));
      store.watches.watch(watch, () => void woken.push(at));
    },
  );
  table.put(store, 1, { owner: "a", name: "b", tags: [], chip: "c" });
  store.commit();
  expect(new Set(woken)).toEqual(new Set([0, 1]));
});

test("the search for a group's first match tests each of its rows once", () => {
  const store = new StateStore();
  for (const [name, tag] of [
    ["a", "x"],
    ["ab", "x"],
    ["b", "x"],
    ["c", "xy"],
  ] as const) {
    pets.put(store, 1, { owner: "o", name, tags: [tag] });
  }
  const tested: string[] = [];
  expect(pets.first(store, ["byTag", "x"], ({ name }) => tested.push(name) < 0)).toBeUndefined();
  expect(tested).toEqual(["a", "ab", "b"]);
  const find = (wanted: string) => pets.first(store, ["byTag", "x"], ({ name }) => name === wanted)?.name;
  expect(["a", "ab", "b", "c"].map(find)).toEqual(["a", "ab", "b", undefined]);
});
