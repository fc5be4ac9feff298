import { messageOf } from "../../lib/errors.ts";
import { describe, expect, test } from "bun:test";
import * as fc from "fast-check";
import { jsonProblem, parseFirstJson, parseJsonText } from "./parse-json.ts";

function failureOf(read: () => unknown): string {
  try {
    return `read ${String(read())}`;
  } catch (error) {
    return messageOf(error);
  }
}

// Messages measured on Go's encoding/json.
test.each([
  ["", "unexpected end of JSON input"],
  ["{", "unexpected end of JSON input"],
  ['{"a":1,}', "invalid character '}' looking for beginning of object key string"],
  ["[1,]", "invalid character ']' looking for beginning of value"],
  ["// c\n{}", "invalid character '/' looking for beginning of value"],
  ["{} x", "invalid character 'x' after top-level value"],
  ["1.2.3", "invalid character '.' after top-level value"],
  ["01", "invalid character '1' after top-level value"],
  ['{"a" 1}', "invalid character '1' after object key"],
  ['{"a":1 2}', "invalid character '2' after object key:value pair"],
  ["[1 2]", "invalid character '2' after array element"],
  ["tru}", "invalid character '}' in literal true (expecting 'e')"],
  ["-}", "invalid character '}' in numeric literal"],
  ["1.}", "invalid character '}' after decimal point in numeric literal"],
  ["1e}", "invalid character '}' in exponent of numeric literal"],
  ["1e+}", "invalid character '}' in exponent of numeric literal"],
  ['"\\q"', "invalid character 'q' in string escape code"],
  ['"\\u00g0"', "invalid character 'g' in \\u hexadecimal character escape"],
  ['"a\nb"', "invalid character '\\n' in string literal"],
  ['"\u0001"', "invalid character '\\x01' in string literal"],
  ["'a'", "invalid character '\\'' looking for beginning of value"],
  ["\u201ca\u201d", "invalid character '\u201c' (U+201C) looking for beginning of value"],
  ["\u00a01", "invalid character U+00A0 looking for beginning of value"],
  ["[".repeat(20_000), "exceeded max depth"],
])("%j", (text, problem) => {
  expect(jsonProblem(text)).toBe(problem);
  expect(failureOf(() => parseJsonText(text))).toBe(problem);
});

test("reports an error exactly when JSON.parse does", async () => {
  const pieces = fc.array(
    fc.constantFrom("{", "}", "[", "]", ",", ":", '"', "a", "1", "-", ".", "e", "\\", "true", " "),
  );
  await fc.assert(
    fc.property(
      fc.oneof(
        fc.json(),
        pieces.map((some) => some.join("")),
      ),
      (text) => {
        let isGood = true;
        try {
          JSON.parse(text);
        } catch (error) {
          if (!(error instanceof SyntaxError)) throw error;
          isGood = false;
        }
        expect(jsonProblem(text) === undefined).toBe(isGood);
      },
    ),
    { numRuns: 500 },
  );
});

test("integers stay exact, and the last duplicate key wins", () => {
  expect(parseJsonText('{"a":1,"b":18446744073709551615,"a":["x"]}')).toEqual({
    a: ["x"],
    b: 18446744073709551615n,
  });
});

describe("the first value of a stream", () => {
  test.each([
    ["", "EOF"],
    [" \n", "EOF"],
    ['{"a":1', "unexpected EOF"],
    ["tru", "unexpected EOF"],
    ["[\n 1,\n]", "invalid character ']' looking for beginning of value at line 3, column 1"],
    ['{"a":1,}', "invalid character '}' looking for beginning of object key string"],
  ])("%j", (text, problem) => {
    expect(failureOf(() => parseFirstJson(text))).toBe(problem);
  });

  test("ignores trailing input", () => {
    expect(parseFirstJson(' {"a":[1,"}"]} x')).toEqual({ a: [1, "}"] });
  });
});
