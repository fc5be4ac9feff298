import { expect, test } from "bun:test";
import { checkProblem } from "./check-rules.ts";
import { CheckType } from "./check.ts";

test("the error for a check with only an interval adds what is missing to Consul's text", () => {
  const text = "TTL must be > 0 for TTL checks";
  expect(checkProblem(CheckType.zero)).toBe(text);
  expect(checkProblem(CheckType.make({ Interval: 1e9 }))).toStartWith(`${text}; a check with Interval needs`);
});
