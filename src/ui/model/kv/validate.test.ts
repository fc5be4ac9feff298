import { expect, test } from "bun:test";
import { findSyntaxProblem } from "./validate.ts";
import { syntaxOfEdit } from "./value.ts";

test.each([
  ["json", '{"a": [1]}', true],
  ["json", '{"a": 1,}', false],
  ["json", "", false],
  ["yaml", "", true],
  ["yaml", "a: &x 1\nb: *x\n---\nc: !Ref d\n", true],
  ["yaml", "a: 1\n b: 2\n", false],
  ["yaml", "a:\n\tb: 2\n", false],
  ["yaml", "a: 1\na: 2\n", false],
  ["yaml", "a: 1\n---\nb: [\n", false],
  ["yaml", "a: *missing\n", false],
  ["text", "{", true],
] as const)("%s %j is valid: %p", async (syntax, text, isValid) => {
  expect((await findSyntaxProblem(text, syntax)) === undefined).toBe(isValid);
});

test("an edit keeps the syntax that the value had", () => {
  expect(syntaxOfEdit({ base: '{"a":1}', text: '"a":1}' }, "k")).toBe("json");
  expect(syntaxOfEdit({ base: "", text: '{"a"' }, "k")).toBe("json");
});
