import { expect, test } from "bun:test";
import { register } from "../testing/at-once.ts";
import { StateStore } from "./store.ts";
import { RegisterRequest } from "../../wire/structs/catalog.ts";
import { LastIndex } from "./last-index.ts";
import { readKey } from "./read-cache.ts";
import { listNodes } from "../catalog/testing/reads.ts";

test("reads are cached per peer, and not at all for unknown peers", () => {
  const store = new StateStore();
  for (const PeerName of ["", "east"]) {
    const request = RegisterRequest.make({ Node: `n ${PeerName}`, Address: "10.0.0.1", PeerName });
    expect(register(store.peer(PeerName), 1, request)).toBeUndefined();
  }
  const computed: string[] = [];
  const read = (peer: string): readonly string[] =>
    store.peer(peer).cached("nodes", null, (scope) => {
      computed.push(scope.peerName);
      return listNodes(scope, null).map(({ Node }) => Node);
    });
  expect([read(""), read("east"), read("EAST"), read("x1"), read("x1")]).toEqual([
    ["n "],
    ["n east"],
    ["n east"],
    [],
    [],
  ]);
  expect(computed).toEqual(["", "east", "x1", "x1"]);
});

test.each([
  { level: "scope", expected: [7, 0, 0] },
  { level: "partition", expected: [7, 7, 0] },
  { level: "cluster", expected: [7, 7, 7] },
] as const)("the level $level decides which scopes see a last index", ({ level, expected }) => {
  const [store, index] = [new StateStore(), new LastIndex("pets", level)];
  store.setIndex(index, 7);
  expect([store, store.in("team"), store.peer("east")].map((one) => one.maxIndex(index))).toEqual([
    ...expected,
  ]);
});

test("only equal arguments share a cached result", () => {
  const distinct = [
    null,
    undefined,
    "null",
    1,
    "1",
    [],
    {},
    [""],
    ["a", "b"],
    ["a,b"],
    { a: "bc" },
    { ab: "c" },
  ];
  expect(new Set(distinct.map((args) => readKey("read", args))).size).toBe(distinct.length);
  expect(() => readKey("read", new Set(["a"]))).toThrow("are arrays");
});
