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
  [`[${2 ** 53 - 1},${2 ** 53},${long}.0]`, [2 ** 53 - 1, 2n ** 53n, 2 ** 63]],
  [`{"a":1,"a":${long + 1n}}`, { a: long + 1n }],
  [`["\\u00231",${long}]`, ["#1", long]],
])("parses %j exactly", (text, value) => {
  expect(parseExactJson(text)).toEqual(value);
});
