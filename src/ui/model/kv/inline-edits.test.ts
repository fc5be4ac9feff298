import { expect, test } from "bun:test";
import { toPair, type KvPair } from "../../../client/kv/kv.ts";
import { conflictOf, withEdit } from "./inline-edits.ts";
import { splitChange } from "./merge.ts";
import { duplicateOf } from "./paths.ts";

const pair = (text: string, more: Partial<KvPair> = {}): KvPair => ({
  ...toPair({ Key: "k", Value: btoa(text) }),
  ...more,
});
const edit = { base: "old", text: "new" };

test.each([
  [undefined, pair("old", { ModifyIndex: 9 })],
  [undefined, pair("new")],
  ["changed", pair("other")],
  ["deleted", undefined],
  ["binary", pair("\0")],
  ["large", pair("x".repeat(20_000))],
  ["locked", pair("old", { Session: "s" })],
  ["expiring", pair("old", { ExpiresAt: 1 })],
] as const)("the conflict of an edit is %p", (conflict, now) => {
  expect(conflictOf(edit, now)).toBe(conflict);
});

test("typing the old value again removes the edit", () => {
  expect(withEdit(new Map([["k", edit]]), "k", { ...edit, text: "old" }).size).toBe(0);
});

test("a duplicate keeps its folder and extension", () => {
  expect(["a/b.json", "a.b/c", "a/.env", "a/b.c/"].map(duplicateOf)).toEqual([
    "a/b-copy.json",
    "a.b/c-copy",
    "a/.env-copy",
    "a/b.c-copy/",
  ]);
});

test("a changed line is marked in whole words", () => {
  expect(splitChange("pool: 200 🐢", "pool: 250 🐢")).toEqual(["pool: ", "200", " 🐢"]);
  expect(splitChange("a a", "a a a")).toEqual(["a a", "", ""]);
});
