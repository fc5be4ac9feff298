import { expect, test } from "bun:test";
import { formChangesOf } from "./form-changes.ts";

test.each([
  ["a\nb", "a\r\nb", "LF > CRLF"],
  ["a\r\nb\r\n", "a\r\nc\n", "CRLF > CRLF × 1, LF × 1"],
  ["a\r\nb\n", "a\nb\r\n", "CRLF × 1, LF × 1 > CRLF × 1, LF × 1"],
  ["a", "\ufeffa", "UTF-8 > UTF-8 + BOM"],
  ["a", "a\r\nb", ""],
  ["a\r\nb", "a\r\nb", ""],
  ["\0\n", "a\r\n", ""],
])("%j and %j differ in %j", (one, other, expected) => {
  const encoder = new TextEncoder();
  const changes = formChangesOf(encoder.encode(one), encoder.encode(other));
  expect(changes.map(({ left, right }) => `${left} > ${right}`).join()).toBe(expected);
});
