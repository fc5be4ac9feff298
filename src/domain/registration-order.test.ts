import { expect, test } from "bun:test";
import { inRegistrationOrder } from "./registration-order.ts";

test("a checkpoint writes checks before services, and removes them afterwards", () => {
  const wanted = new Map([
    ["checks/old", undefined],
    ["services/new", "{}"],
    ["services/old", undefined],
    ["checks/new", "{}"],
  ]);
  const steps = inRegistrationOrder(wanted, (name) => name.startsWith("checks/"));
  expect(steps.map((step) => step.map(([name]) => name))).toEqual([
    ["checks/new"],
    ["services/new", "services/old"],
    ["checks/old"],
  ]);
});
