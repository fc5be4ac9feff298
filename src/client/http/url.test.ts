import { expect, test } from "bun:test";
import { renderTarget } from "./url.ts";

test.each([
  ["", "/"],
  ["a/b-c", "/a/b-c"],
  ["a\n", "/a%0A"],
  ["a b?é", "/a%20b%3F%C3%A9"],
])("the path of %j is %s", (key, path) => {
  expect(renderTarget(`/${key}`, {})).toBe(path);
});

test("a query also escapes the characters that a path keeps", () => {
  expect(renderTarget("/", { ns: "a/b c", dc: "dc1" })).toBe("/?dc=dc1&ns=a%2Fb+c");
});
