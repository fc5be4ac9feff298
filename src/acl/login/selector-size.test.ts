import { expect, test } from "bun:test";
import { AclBindingRule } from "../../wire/structs/acl.ts";
import { checkSelectorSize } from "./selector-size.ts";

const ruleWith = (...patterns: string[]): AclBindingRule =>
  AclBindingRule.make({ Selector: patterns.map((one) => `value.team matches \`${one}\``).join(" or ") });

test.each([
  ["a long class", (extra: number) => ruleWith(`(?i)[${"!-\u07ff".repeat(5_000 + extra)}]`)],
  ["many repetitions", (extra: number) => ruleWith(...Array.from({ length: 101 + extra }, () => "a{1000}"))],
])("a selector with %s cannot be added or grow", (_, sized) => {
  const message = "Selector may have at most 100000";
  expect(() => checkSelectorSize(sized(0), undefined)).toThrow(message);
  expect(() => checkSelectorSize(sized(1), sized(0))).toThrow(message);
  expect(() => checkSelectorSize(sized(0), sized(0))).not.toThrow();
});

test("leaves invalid selectors to validation", () => {
  expect(() => checkSelectorSize(AclBindingRule.make({ Selector: "((" }), undefined)).not.toThrow();
  expect(() => checkSelectorSize(ruleWith("a{1000}".repeat(9)), undefined)).not.toThrow();
});
