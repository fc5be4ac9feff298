import { expect, test } from "bun:test";
import { machineLabels, parseMachineLabels } from "./machine-tokens.ts";

test("a token with the operator's description belongs to no machine", () => {
  const labels = machineLabels("DNS", "web");
  expect(parseMachineLabels(labels)).toEqual({ purpose: "DNS", node: "web", isEphemeral: false });
  expect(parseMachineLabels({ ...labels, Description: "mine" })).toBeUndefined();
});
