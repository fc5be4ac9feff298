import { expect, test } from "bun:test";
import { mayBind } from "./bindings.ts";

test.each([
  ["role", "Team-Pay-Admin", true],
  ["role", "team-pay", false],
  ["role", "${value.role}", true],
  ["role", "team-${value.team}-${value.level}", true],
  ["role", "team-${value.team}-reader", false],
  ["role", "${value.a}-ops-${value.b}", false],
  ["role", "team-pay-${value.team}-admin", false],
  ["policy", "team-pay-admin", false],
])("a rule for the %s %s binds the role team-pay-admin: %p", (BindType, BindName, expected) => {
  expect(mayBind({ BindType, BindName }, "role", "team-pay-admin")).toBe(expected);
});
