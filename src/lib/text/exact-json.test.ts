import { expect, test } from "bun:test";
import { parseExactJson } from "./exact-json.ts";

const long = 2n ** 63n;

test.each<[string, unknown]>([
  [`${long}`, long],
  [`[-${long}]`, [-long]],
  [`[1,${long}]`, [1, long]],
  [`{"a":${long}}`, { a: long }],
  [`{"a":\n\t${long}}`, { a: long }],
  [`"jobs/${long}"`, `jobs/${long}`],
  [`"a: ${long}"`, `a: ${long}`],
])("parses %j exactly", (text, value) => {
  expect(parseExactJson(text)).toEqual(value);
});
