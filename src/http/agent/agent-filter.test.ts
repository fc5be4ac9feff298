import { expect, test } from "bun:test";
import { ManualClock } from "../../lib/testing/manual-clock.ts";
import { agentFilterCompiler } from "./agent-filter.ts";
import { monotonicMs } from "../../lib/clock.ts";

const compileAgentFilter = agentFilterCompiler(new ManualClock());

test.each([
  ["service", "Service == web and Port == 80", { Service: "web", Port: 80 }],
  ["check", "CheckID matches `^web` and Status != passing", { CheckID: "web-1", Status: "critical" }],
  ["member", "Tags.role == consul and Status == 1", { Tags: { role: "consul" }, Status: 1 }],
] as const)("filters the agent's %ss", (kind, expression, value) => {
  expect(compileAgentFilter(expression, kind)(value)).toBe(true);
  expect(compileAgentFilter(`not (${expression})`, kind)(value)).toBe(false);
});

test("an invalid expression fails with the same error as in the catalog", () => {
  expect(() => compileAgentFilter("ContentHash == x", "service")).toThrow(
    expect.objectContaining({
      code: "rpc",
      message: 'Failed to create boolean expression evaluator: Selector "ContentHash" is not valid',
    }),
  );
});

test("the pauses between rows do not restore the budget", () => {
  const clock = new ManualClock();
  let nowMs = 0;
  clock.monotonicMs = () => monotonicMs((nowMs += 100));
  const passes = agentFilterCompiler(clock)("Name matches a", "member");

  expect(() => Array.from({ length: 20 }, () => passes({ Name: "a" }))).toThrow("takes too long");
});
