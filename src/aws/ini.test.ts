import { expect, test } from "bun:test";
import { parseIni } from "./ini.ts";

test.each([
  ['key = "a/b="', "a/b="],
  ['KEY:"a"', "a"],
  ["key : arn:aws:x=y", "arn:aws:x=y"],
  ['key = "a #b ;c" # "old"', "a #b ;c"],
  ['key = "a";old', "a"],
  ["key = a#b ; old", "a#b"],
  ['key = a"b # "old"', 'a"b'],
  [String.raw`key = "a\"b\\n\t\d"`, 'a"b\\n\t\\d'],
  [String.raw`key = C:\new`, String.raw`C:\new`],
  ["key = 'a'", "'a'"],
  ['key = "a', '"a'],
  ['key = ""', undefined],
  ['other = ""\n  key = a', "a"],
  ["s3 =\n  key = a", undefined],
])("%j has the value %j", (line, value) => {
  expect(parseIni(`\ufeff[p] # note\r\n${line}\r\n`).get("p")?.[0]?.get("key")).toBe(value);
});

test.each(['[profile "a b"]', "[ profile  'a b' ]", "[profile a b]"])("%s is a profile's heading", (line) => {
  expect([...parseIni(line).keys()]).toEqual(["profile a b"]);
});
