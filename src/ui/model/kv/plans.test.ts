import { describe, expect, test } from "bun:test";
import fc from "fast-check";
import { toPair, type KvPair } from "../../../client/kv/kv.ts";
import { rejection } from "../../../lib/testing/rejection.ts";
import { readKeyFile, renderJsonFile, renderYamlFile } from "./key-file.ts";
import {
  compareEntries,
  outermost,
  cursorOf,
  planDelete,
  planImport,
  planRestore,
  planTransfer,
  type Entry,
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

test("a counter keeps its mark in a file, also over a key with its value", async () => {
  const number = { key: "number", value: bytes("5"), flags: 0n };
  const entries = [{ ...number, key: "hits", isCounter: true }, number];
  const present = new Map(entries.map(({ key }) => [key, toPair({ Key: key, Value: btoa("5") })]));
  for (const file of [renderJsonFile(entries), await renderYamlFile(entries)]) {
    expect(planImport(compareEntries(await readKeyFile(Buffer.from(file)), present))).toMatchObject([
      [{ key: "hits", isCounter: true }],
    ]);
  }
});

test("a dead letter keeps its state in a file, an undo and a move, unless it leaves its queue", async () => {
  const [key, item] = ["q/00000000000000070000", { state: "dead", attempts: 3 } as const];
  const entries = [{ key, value: new Uint8Array(), flags: 0n, item }];
  for (const file of [renderJsonFile(entries), await renderYamlFile(entries)]) {
    expect(planImport(compareEntries(await readKeyFile(Buffer.from(file)), new Map()))).toMatchObject([
      [{ item }],
    ]);
  }
  const letter = { ...toPair({ Key: key }), Item: item };
  expect(planRestore([letter], 0)).toMatchObject([[{ item }]]);
  const transfers = [`other/${key}`, "name"].map((to) => ({ pair: letter, to }));
  const steps = planTransfer(transfers, { isMove: true, present: new Map(), replaces: false, nowMs: 0 });
  expect(steps.map(([put]) => put)).toMatchObject([{ item }, { item: undefined }]);
});

test("a selected folder subsumes its descendants", () => {
  expect(outermost(["a/b/c", "a/", "b", "a/b/", "a"])).toEqual(["a", "a/", "b"]);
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
  expect(planRestore([pair("a", { ExpiresAt: 1_500 })], 1_000)).toEqual([
    [{ kind: "put", key: "a", value: bytes("a"), flags: 0n, expects: 0, ttlMs: 500 }],
  ]);
});

test("a move is atomic per key, and skips existing keys unless overwriting", () => {
  const present = new Map([["n/b", pair("n/b", { ModifyIndex: 7 })]]);
  const transfers = ["a", "b"].map((key) => ({ pair: pair(key), to: `n/${key}` }));
  const options = { isMove: true, present, nowMs: 0 };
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
  const entry = (key: string, flags = 0n): Entry => ({ key, value: bytes(key), flags });
  const present = new Map(["b", "c"].map((key) => [key, pair(key)]));
  const rows = compareEntries([entry("a"), entry("b"), entry("c", 1n)], present);
  expect(rows.map(({ kind }) => kind)).toEqual(["new", "equal", "changed"]);
  expect(planImport(rows).map(([{ key, expects }]) => [key, expects])).toEqual([
    ["a", 0],
    ["c", 9],
  ]);
});

describe("files", () => {
  const anyEntry: fc.Arbitrary<Entry> = fc.record({
    key: fc.string({ minLength: 1, unit: "grapheme" }),
    value: fc.oneof(
      fc.uint8Array({ maxLength: 20 }),
      fc
        .array(fc.constantFrom("a", "\r\n", "\n", " ", "\t", "#", ": ", "\ufeff", "é", "- ", "'"))
        .map((all) => bytes(all.join(""))),
    ),
    flags: fc.bigInt({ min: 0n, max: 2n ** 64n - 1n }),
  });

  test.each([
    ["JSON", (entries: readonly Entry[]) => Promise.resolve(renderJsonFile(entries))],
    ["YAML", renderYamlFile],
  ])("%s round-trips byte for byte", async (_, render) => {
    await fc.assert(
      fc.asyncProperty(fc.array(anyEntry, { maxLength: 4 }), async (entries) => {
        expect(await readKeyFile(bytes(await render(entries)))).toEqual(entries);
      }),
    );
    const blank = [{ key: " \n", value: bytes("\n \n"), flags: 0n }];
    expect(await readKeyFile(bytes(await render(blank)))).toEqual(blank);
  });

  test("API responses and PowerShell files are accepted", async () => {
    const text = '[{"LockIndex":0,"Key":"a","Flags":18446744073709551615,"Value":"aGk=","CreateIndex":1}]';
    const expected = [{ key: "a", value: bytes("hi"), flags: 2n ** 64n - 1n }];
    expect(await readKeyFile(bytes(text))).toEqual(expected);
    const utf16 = new Uint8Array(new Uint16Array([0xfeff, ...bytes(text)]).buffer);
    expect(await readKeyFile(utf16)).toEqual(expected);
  });

  test.each([
    ["{}", "must contain a list of keys"],
    ["[{}]", "entry 1: the key is missing"],
    ['[{"key":"a","value":"?"}]', "entry 1: illegal base64"],
    ["- key: a\n  text: 1", "entry 1: the value must be a string; quote it"],
    ['[{"key":"a","flags":-1}]', "entry 1: flags must be"],
    ['[{"key":', "unexpected end of JSON input"],
    ["- key: [", "at line 1"],
  ])("%s is rejected: %s", async (text, message) => {
    expect(await rejection(readKeyFile(bytes(text)))).toThrow(message);
  });
});
