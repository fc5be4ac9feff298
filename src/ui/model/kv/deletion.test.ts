import { expect, test } from "bun:test";
import { commonPrefix, findOverflow } from "./deletion.ts";

const kibibyte = 1024;
const limits = {
  MaxTotalBytes: 16 * 1024 * kibibyte,
  Rules: [
    { Prefix: "", MaxVersions: 0, MaxBytes: 0 },
    { Prefix: "kept/", MaxVersions: 10, MaxBytes: 0 },
    { Prefix: "kept/small/", MaxVersions: 10, MaxBytes: 100 * kibibyte },
  ],
};
const Value = new Uint8Array(18 * kibibyte);
const entries = (prefix: string, length: number, IsCounter = false) =>
  Array.from({ length }, (_, at) => ({ Key: `${prefix}${at}`, Value, IsCounter }));

test.each([
  ["kept/", 1_000, true],
  ["kept/", 500, false],
  ["kept/", 400, undefined],
  ["kept/small/", 6, true],
  ["kept/small/", 5, undefined],
  ["unkept/", 1_000, undefined],
])("the loss in %s of %d keys of 18 KiB is certain: %p", (prefix, count, isCertain) => {
  expect(findOverflow(entries(prefix, count), limits)?.isCertain).toBe(isCertain);
});

test("counters have a quarter of the room, and unreadable limits make no loss certain", () => {
  expect(findOverflow(entries("kept/", 250, true), limits)).toMatchObject({
    bytesMax: limits.MaxTotalBytes / 4,
    isCertain: true,
  });
  expect(findOverflow(entries("any/", 1_000), undefined)?.isCertain).toBe(false);
});

test("a common prefix ends between characters", () => {
  expect([["a/b", "a/c"], ["a"], ["a", "b"], ["x🐢", "x🐍"]].map(commonPrefix)).toEqual(["a/", "a", "", "x"]);
});
