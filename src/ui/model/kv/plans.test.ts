import { describe, expect, test } from "bun:test";
import * as fc from "fast-check";
import { toPair, type KvPair } from "../../../client/kv/kv.ts";
import { rejection } from "../../../lib/testing/rejection.ts";
import type { KvEntry } from "../../../client/kv/import.ts";
import { renderKeyFile, toKeyEntries } from "../../../client/kv/key-file.ts";
import { parseJsonOrYaml, renderYamlFile } from "./yaml-file.ts";
import {
  compareEntries,
  outermost,
  cursorOf,
  planDelete,
  planImport,
  planRestore,
  planTransfer,
} from "./plans.ts";

const bytes = (text: string): Uint8Array => new TextEncoder().encode(text);
const pair = (Key: string, more: Partial<KvPair> = {}): KvPair => ({
  Key,
  Value: bytes(Key),
  Flags: 0n,
  CreateIndex: 5,
  ModifyIndex: 9,
  LockIndex: 0,
  Session: "",
  ExpiresAt: undefined,
  Namespace: "",
  Partition: "",
  ...more,
});

const readKeyFile = async (file: Uint8Array): Promise<readonly KvEntry[]> =>
  toKeyEntries(await parseJsonOrYaml(file), { placeKey: (key) => key, acceptsText: true });

test("a counter keeps its mark in a file, also over a key with its value", async () => {
  const entries = [pair("hits", { IsCounter: true }), pair("number")];
  const present = new Map(entries.map(({ Key }) => [Key, pair(Key)]));
  for (const file of [renderKeyFile(entries), await renderYamlFile(entries)]) {
    expect(planImport(compareEntries(await readKeyFile(Buffer.from(file)), present))).toMatchObject([
      [{ key: "hits", isCounter: true }],
    ]);
  }
});

test("a dead letter keeps its state in a file, an undo and a move, unless it leaves its queue", async () => {
  const [key, item] = ["q/00000000000000070000", { state: "dead", attempts: 3 } as const];
  const entries = [pair(key, { Item: item })];
  for (const file of [renderKeyFile(entries), await renderYamlFile(entries)]) {
    expect(planImport(compareEntries(await readKeyFile(Buffer.from(file)), new Map()))).toMatchObject([
      [{ item }],
    ]);
  }
  const letter = { ...toPair({ Key: key }), Item: item };
  expect(planRestore([letter])).toMatchObject([[{ item }]]);
  const transfers = [`other/${key}`, "name"].map((to) => ({ pair: letter, to }));
  const steps = transfers.flatMap((one) =>
    planTransfer([one], { isMove: true, present: new Map(), replaces: false }),
  );
  expect(steps.map(([put]) => put)).toMatchObject([{ item }, { item: undefined }]);
});

test("a selected folder subsumes its descendants", () => {
  expect(outermost(["a/b/c", "a/", "b", "a/b/", "a"])).toEqual(["a", "a/", "b"]);
  expect(outermost(["/s/x", "/", "s/x"])).toEqual(["/", "s/x"]);
});

test.each([
  { typed: "new/", chosen: "old/a", key: "old/a", isAlone: true, to: "new/a" },
  { typed: "new/b", chosen: "old/a", key: "old/a", isAlone: true, to: "new/b" },
  { typed: "", chosen: "old/a", key: "old/a", isAlone: true, to: "a" },
  { typed: "new", chosen: "old/app/", key: "old/app/x/y", isAlone: true, to: "new/x/y" },
  { typed: "new", chosen: "old/app/", key: "old/app/x/y", isAlone: false, to: "new/app/x/y" },
  { typed: "new", chosen: "old/a", key: "old/a", isAlone: false, to: "new/a" },
  { typed: "backup/", chosen: "", key: "a/b", isAlone: true, to: "backup/a/b" },
])("$key goes to $to", ({ typed, to, ...chosen }) => {
  expect(cursorOf(typed, chosen)).toBe(to);
});

test("delete and undo use check-and-set", () => {
  expect(planDelete([pair("a")])).toEqual([[{ kind: "delete", key: "a", expects: 9 }]]);
  expect(planRestore([pair("a", { ExpiresAt: 1_500 })])).toEqual([
    [{ kind: "put", key: "a", value: bytes("a"), flags: 0n, expects: 0, expiresAtMs: 1_500 }],
  ]);
});

test("a move is atomic per key, and skips existing keys unless overwriting", () => {
  const present = new Map([["n/b", pair("n/b", { ModifyIndex: 7 })]]);
  const transfers = ["a", "b"].map((key) => ({ pair: pair(key), to: `n/${key}` }));
  const options = { isMove: true, present };
  const plan = (replaces: boolean): unknown =>
    planTransfer(transfers, { ...options, replaces }).map((step) =>
      step.map(({ kind, key, expects }) => `${kind} ${key} ${expects}`),
    );
  expect(plan(false)).toEqual([["put n/a 0", "delete a 9"]]);
  expect(plan(true)).toEqual([
    ["put n/a 0", "delete a 9"],
    ["put n/b 7", "delete b 9"],
  ]);
});

test("an import writes only new and changed keys", () => {
  const entry = (key: string, flags = 0n): KvEntry => ({ key, value: bytes(key), flags });
  const present = new Map(["b", "c"].map((key) => [key, pair(key)]));
  const rows = compareEntries([entry("a"), entry("b"), entry("c", 1n)], present);
  expect(rows.map(({ kind }) => kind)).toEqual(["new", "equal", "changed"]);
  expect(planImport(rows).map(([{ key, expects }]) => [key, expects])).toEqual([
    ["a", 0],
    ["c", 9],
  ]);
});

test.each([
  {
    title: "down",
    isMove: true,
    replaces: true,
    moves: ["n/a n/old/a", "n/old/a n/old/old/a"],
    steps: ["n/old/old/a 0", "n/old/a 0"],
  },
  { title: "up", isMove: true, replaces: false, moves: ["n/n/z n/z", "n/z z"], steps: ["z 0", "n/z 0"] },
  {
    title: "behind a skipped key",
    isMove: true,
    replaces: false,
    moves: ["n/n/taken n/taken", "n/taken taken"],
    steps: [],
  },
  {
    title: "as a copy",
    isMove: false,
    replaces: true,
    moves: ["n/a n/old/a", "n/old/a n/old/old/a"],
    steps: ["n/old/old/a 0", "n/old/a 9"],
  },
])("a transfer onto its own sources loses no value: $title", ({ moves, steps, ...options }) => {
  const transfers = moves
    .map((move) => move.split(" "))
    .map(([from = "", to = ""]) => ({ pair: pair(from), to }));
  const present = new Map([pair("taken"), ...transfers.map((one) => one.pair)].map((one) => [one.Key, one]));

  const planned = planTransfer(transfers, { ...options, present });

  expect(planned.map(([{ key, expects }]) => `${key} ${expects}`)).toEqual([...steps]);
});

test.each([
  [undefined, 9_000, "changed"],
  [9_000, undefined, "changed"],
  [9_000, 60_000, "changed"],
  [9_000, 9_040, "equal"],
] as const)("an import compares the expiry times %p and %p as %s", (expiresAtMs, ExpiresAt, kind) => {
  const entry = { key: "a", value: bytes("a"), flags: 0n, expiresAtMs };
  const present = pair("a", { ExpiresAt });

  expect(compareEntries([entry], new Map([["a", present]]))).toEqual([{ entry, present, kind }]);
});

describe("files", () => {
  const pairOf = ({ key, value, flags, expiresAtMs, namespace = "" }: KvEntry): KvPair =>
    pair(key, { Value: value, Flags: flags, ExpiresAt: expiresAtMs, Namespace: namespace });

  const anyEntry = fc.record({
    key: fc.string({ minLength: 1, unit: "grapheme" }),
    value: fc.oneof(
      fc.uint8Array({ maxLength: 20 }),
      fc
        .array(fc.constantFrom("a", "\r\n", "\n", " ", "\t", "#", ": ", "\ufeff", "é", "- ", "'"))
        .map((all) => bytes(all.join(""))),
    ),
    expiresAtMs: fc.option(fc.integer({ min: 1 }), { nil: undefined }),
    namespace: fc.constantFrom("default", "team"),
    flags: fc.bigInt({ min: 0n, max: 2n ** 64n - 1n }),
  });

  test.each([
    ["JSON", (entries: readonly KvPair[]) => Promise.resolve(renderKeyFile(entries))],
    ["YAML", renderYamlFile],
  ])("%s round-trips byte for byte", async (_, render) => {
    await fc.assert(
      fc.property(fc.array(anyEntry, { maxLength: 4 }), async (entries) => {
        expect(await readKeyFile(bytes(await render(entries.map(pairOf))))).toEqual(entries);
      }),
    );
    const blank = [{ key: " \n", value: bytes("\n \n"), flags: 0n }];
    expect(await readKeyFile(bytes(await render(blank.map(pairOf))))).toEqual(blank);
  });

  test("API responses and PowerShell files are accepted", async () => {
    const text = '[{"LockIndex":0,"Key":"a","Flags":18446744073709551615,"Value":"aGk=","CreateIndex":1}]';
    const expected = [{ key: "a", value: bytes("hi"), flags: 2n ** 64n - 1n }];
    expect(await readKeyFile(bytes(text))).toEqual(expected);
    const utf16 = new Uint8Array(new Uint16Array([0xfeff, ...bytes(text)]).buffer);
    expect(await readKeyFile(utf16)).toEqual(expected);
  });

  test.each([
    ["{}", "expected a list of entries"],
    ["[{}]", "entry 1: Missing key name"],
    ['[{"key":"a","value":"?"}]', "entry 1: illegal base64"],
    ["- key: a\n  text: 1", "entry 1: the value must be a string; quote it"],
    ['[{"key":"a","flags":-1}]', "entry 1: flags is not"],
    ['[{"key":', "unexpected end of JSON input"],
    ["- key: [", "at line 1"],
  ])("%s is rejected: %s", async (text, message) => {
    expect(await rejection(readKeyFile(bytes(text)))).toThrow(message);
  });
});

test("an import does not take an unknown field for an empty value", async () => {
  const read = (entry: object): Promise<unknown> => readKeyFile(Buffer.from(JSON.stringify([entry])));
  expect(await rejection(read({ key: "a", vaule: "eA==" }))).toThrow('no "value", but "vaule"');
  expect(await read({ Key: "a", Value: null, LockIndex: 0 })).toMatchObject([{ key: "a" }]);
});
