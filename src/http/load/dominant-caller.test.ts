import { expect, test } from "bun:test";
import { AgentLoad, CallerLoad, LoadReport } from "../../wire/load/structs.ts";
import { dominantCaller } from "./dominant-caller.ts";

function factOf(Busy: number, times: readonly number[]): string | undefined {
  const Callers = times.map((ThreadMs, at) =>
    CallerLoad.make({ AccessorID: `t${at}`, Node: "web", ThreadMs }),
  );
  return dominantCaller(LoadReport.make({ Agents: [AgentLoad.make({ Name: "s1", Busy })], Callers }))?.Fact;
}

test("names a caller only if it causes most of a saturated server's load", () => {
  expect(factOf(0.9, [6_000, 2_000])).toBe(
    "s1 is 90% busy. The token t0 at web causes 75% of its request load.",
  );
  expect(factOf(0.5, [6_000, 2_000])).toBeUndefined();
  expect(factOf(0.9, [3_000, 2_000, 2_000])).toBeUndefined();
  expect(factOf(0.9, [20])).toBeUndefined();
});

test.each([
  ["web", "10.0.0.7", "172.17.0.2 via web"],
  ["", "10.0.0.7", "172.17.0.2 via 10.0.0.7"],
  ["", "172.17.0.2", "172.17.0.2"],
])("names the caller's agent '%s' at %s", (ViaNode, ViaAddress, name) => {
  const Callers = [CallerLoad.make({ Address: "172.17.0.2", ViaNode, ViaAddress, ThreadMs: 6_000 })];
  const report = LoadReport.make({ Agents: [AgentLoad.make({ Busy: 1 })], Callers });
  expect(dominantCaller(report)?.Fact).toContain(`at ${name} causes`);
});
