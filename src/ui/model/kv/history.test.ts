import { expect, test } from "bun:test";
import { fateOf, isPurged, keepsValues, unlistedCount } from "./history.ts";

const rules = [
  { Prefix: "", MaxVersions: 0 },
  { Prefix: "app/secret/", MaxVersions: 0 },
  { Prefix: "app/", MaxVersions: 10 },
];

test.each([
  ["other", false],
  ["app", false],
  ["app/color", true],
  ["app/secret/key", false],
])("the longest prefix decides whether %s keeps values", (key, expected) => {
  expect(keepsValues(rules, key)).toBe(expected);
});

test("each deletion's unlisted keys count once", () => {
  const rows = [
    { Version: 7, Missing: 20 },
    { Version: 9, Missing: 3 },
    { Version: 7, Missing: 20 },
  ];
  expect(unlistedCount(rows)).toBe(23);
});

const version = (Version: number, more = {}) => ({ Version, Deleted: false, ValueOmitted: false, ...more });
const [deletion, omitted] = [version(9, { Deleted: true }), version(4, { ValueOmitted: true })];

test.each([
  ["current", [version(4)]],
  ["kept", [deletion, version(4)]],
  ["replaced", [version(7), omitted]],
  ["deleted", [deletion, omitted]],
  ["deleted", [version(12), deletion, omitted]],
  ["unlisted", [version(7)]],
  ["unlisted", []],
] as const)("a value that was read at index 5 is %s", (fate, versions) => {
  expect(fateOf(versions, 5)).toBe(fate);
});

test.each([
  ["limits, without a purge", false, { purgeIndex: 0, found: [version(7)] }, { CreateIndex: 1 }],
  ["limits, after an earlier purge", false, { purgeIndex: 6, found: [version(7)] }, { CreateIndex: 1 }],
  ["a deletion after a purge", false, { purgeIndex: 3, found: [] }, undefined],
  ["nothing but a purge of other keys", false, { purgeIndex: 10, found: [deletion, omitted] }, undefined],
  ["an overwrite and a purge", true, { purgeIndex: 8, found: [version(9), version(7)] }, { CreateIndex: 1 }],
  ["a deletion and a purge", true, { purgeIndex: 8, found: [] }, undefined],
  ["a deletion, a purge and a write", true, { purgeIndex: 8, found: [version(9)] }, { CreateIndex: 9 }],
] as const)("a value that met %s is purged: %p", (...row) => {
  const [, expected, history, current] = row;
  expect(isPurged(history, 5, current)).toBe(expected);
});
