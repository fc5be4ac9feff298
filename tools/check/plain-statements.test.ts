import { expect, test } from "bun:test";
import { checkText } from "./tidy.ts";

test.each([
  ["f((a = 1));", "an assignment"],
  ["a = b = 1;", "an assignment"],
  ["(a ??= []).push(1);", "an assignment"],
  ["if ((a += 1) > 1) f();", "an assignment"],
  ["f(a++);", "an assignment"],
  ["f(() => void (a = 1));", "an assignment"],
  ["for (; (a = f()); ) g();", "an assignment"],
  ["const [a, b] = [1, 2];", "a packed declaration"],
  ["const [a, b] = [1, 2] as const;", "a packed declaration"],
  ["class A { get a() { this.b ??= 1; return this.b; } }", "a getter"],
  ["f({ get a() { this.b++; return 1; } });", "a getter"],
])("%s is reported in the core's sources only", (code, problem) => {
  expect(checkText("src/server/a.ts", `\n${code}`)).toEqual([expect.stringContaining(`a.ts:2: ${problem}`)]);
  expect(checkText("src/server/a.test.ts", code)).toEqual([]);
  expect(checkText("src/cli/a.ts", code)).toEqual([]);
});

test.each([
  "a ??= 1; b++;",
  "({ a } = b);",
  "for (a = 0; a < 9; a += 1) f();",
  "[a, b] = [b, a];",
  "const [a, b] = f();",
  "const [a] = [...b, 1];",
  "const a = [1, 2];",
  "class A { get a() { let b = 0; b += 1; return b; } f() { this.b = 1; } }",
])("%s is fine", (code) => {
  expect(checkText("src/server/a.ts", code)).toEqual([]);
});
