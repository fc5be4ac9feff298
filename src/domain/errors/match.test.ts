import { expect, test } from "bun:test";
import { errorText, makingCallPrefix, type ErrorCode } from "./code.ts";
import * as codes from "./codes.ts";
import { hasCode, originalText, leadingCode, isDenial, isNamespaceFull } from "./match.ts";

const rows: [string, ErrorCode][] = Object.entries(codes);

test("each text is in the table once, and has no metacharacter", () => {
  const texts = rows.map(([, { text }]) => text);
  expect(new Set(texts).size).toBe(texts.length);
  expect(texts.filter((text) => /[$()*+.?[\\\]^{|}]/u.test(text))).toEqual([]);
});

test.each(rows)("%s is recognized after any hops, but not in a name", (_name, code) => {
  const text = errorText(code, "team", 5);
  const relayed = new Error(makingCallPrefix.repeat(2) + text);
  expect(originalText(relayed)).toBe(text);
  expect(leadingCode(relayed, [code])).toBe(code);
  for (const error of [
    text,
    relayed,
    `can't read "a\\"b": ${text}`,
    `rpc error: code = Unknown desc = ${text}`,
  ]) {
    expect(hasCode(error, code)).toBe(true);
  }
  for (const name of [text, `a: ${text}`, `": ${text}`, `\\": ${text}`]) {
    expect(hasCode(`failed to lock key ${JSON.stringify(name)}`, code)).toBe(false);
  }
  expect(leadingCode(`failed: ${text}`, [code])).toBeUndefined();
});

test.each([
  ["Unknown check ID 'a: Permission denied'", false],
  ["Node name Permission denied is reserved", false],
  ["Unexpected response code: 403 (ACL not found)", true],
  ["1 error occurred:\n\t* Permission denied", true],
  ["check 'a': Permission denied: token with AccessorID 'b' lacks permission 'node:write'", true],
])("%j is a denial: %p", (text, expected) => {
  expect(isDenial(text)).toBe(expected);
});

test("the last words of a quota's refusal do not make it a rate", () => {
  expect(isNamespaceFull(`${codes.quotaExceeded.text}: no room for requests per second`)).toBe(true);
  expect(isNamespaceFull(errorText(codes.namespaceRateExceeded, "team", 5))).toBe(false);
});
