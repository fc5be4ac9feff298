import { expect, test } from "bun:test";
import { keepsValues, unlistedCount } from "./history.ts";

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
