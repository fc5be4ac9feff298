import { expect, test } from "bun:test";
import { QueryParams } from "./types.ts";

test.each([
  ["recurse", true],
  ["recurse=", true],
  ["recurse=true", true],
  ["recurse=1", true],
  ["recurse=None", true],
  ["recurse=false", false],
  ["recurse=0", false],
  ["recurse=False", false],
  ["recurse=no", false],
  ["recurse=false&recurse=true", false],
  ["x=1", false],
])("%s: %p", (search, isOn) => {
  expect(new QueryParams(search).has("recurse")).toBe(isOn);
});

test("non-boolean parameters accept any value", () => {
  expect(new QueryParams("separator=0&near=no").get("separator")).toBe("0");
});
