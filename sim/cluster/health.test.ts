import { expect, test } from "bun:test";
import { runSeedsUntil } from "../../test/support/seed.ts";
import { judgeHealth } from "../histories/health-clients.ts";
import { frequentElections } from "./mutations.ts";
import { runClusterSeed } from "./run.ts";

test("the health history has what watchers saw, and the share holds, under leader changes", () => {
  runSeedsUntil(["transitions under two leaders"], (seed) => {
    const verdict = runClusterSeed(seed, { brief: true, hasHealth: true, mutation: frequentElections });
    expect(verdict).toMatchObject({ seed, failure: undefined });
    return [verdict.transitionCount > 5 && verdict.leaderCount > 1 && "transitions under two leaders"];
  });
}, 600_000);

test("the judge finds a lost transition, a wrong time, a gap and an answer below the share", () => {
  const Node = "flapping-1";
  const checks = [{ Node, Status: "critical", CreateIndex: 1, ModifyIndex: 5, time: 50 }];
  const good = { Node, From: "passing", To: "critical", Index: 5, Time: 50 };
  const histories = [[good], [], [{ ...good, Time: 51 }], [{ ...good, Index: 6 }, good]];
  const counts = histories.map(
    (rows) => judgeHealth({ checks, histories: [{ index: 6, rows }], passing: [] }).violations.length,
  );
  expect(counts).toEqual([0, 1, 1, 1]);
  expect(judgeHealth({ checks, histories: [], passing: [{ index: 6, rows: [1] }] }).violations).toHaveLength(
    1,
  );
});
