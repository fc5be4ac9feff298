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
