import { expect, test } from "bun:test";
import { operatorMs, outages, type Figures } from "../../sim/agents/outages/table.ts";
import { needsSeed, outageProblems, renderOutage } from "./outage-verdict.ts";
import { lastRelease } from "./releases.ts";
import { selectRuns } from "./suites.ts";

const failingAgents = { reads: [], staleReads: [], writes: [], dns: [] };
const base = {
  writesMs: 5_000,
  watchesMs: 0,
  registrationsMs: 0,
  failedRequests: 10,
  lostLocks: 0,
  failureTolerance: 1,
  failingAgents,
};
const samples = (change: Partial<Figures>, length = 3) =>
  Array.from({ length }, () => ({ ...base, ...change }));
const row = (change: Partial<Figures>, length = 3) => ({
  name: "row",
  before: samples({}, length),
  after: samples(change, length),
});
const accepted = [{ reason: "It is safer.", rows: { row: { writesMs: 9_000 } } }];

test.each([
  ["writesMs", 8_000, "writes: 5.0s -> 8.0s"],
  ["watchesMs", 2_000, "watches: 0.0s -> 2.0s"],
  ["registrationsMs", 3_000, "registrations: 0.0s -> 3.0s"],
  ["failedRequests", 15, "failed requests: 10 -> 16"],
  ["lostLocks", 0, "lost locks: 0 -> 1"],
])("%s fails above %d", (figure, limit, text) => {
  expect(outageProblems(row({ [figure]: limit }), [])).toEqual([]);
  expect(outageProblems(row({ [figure]: limit + 1 }), [])).toEqual([`row: worse ${text}`]);
});

test.each([
  ["reads", "no reads"],
  ["staleReads", "no stale reads"],
  ["writes", "no writes"],
  ["dns", "no DNS"],
])("one more agent that fails %s is worse", (probe, title) => {
  const failing = (length: number) =>
    samples({ failingAgents: { ...failingAgents, [probe]: Array.from({ length }, () => "agent") } });

  expect(outageProblems({ name: "row", before: failing(6), after: failing(5) }, [])).toEqual([]);
  expect(outageProblems({ name: "row", before: failing(6), after: failing(7) }, [])).toEqual([
    `row: worse ${title}: 6 -> 7`,
  ]);
});

test("a lower failure tolerance is worse, and a reason names its minimum", () => {
  const lower = row({ failureTolerance: 0 });
  expect(outageProblems(row({ failureTolerance: 2 }), [])).toEqual([]);
  expect(outageProblems(lower, accepted)).toEqual(["row: worse failure tolerance: 1 -> 0"]);

  const downTo = (failureTolerance: number) => [
    { reason: "It is safer.", rows: { row: { failureTolerance } } },
  ];
  expect(outageProblems(lower, downTo(0))).toEqual([]);
  expect(outageProblems(lower, downTo(1))).toHaveLength(1);
});

test("the median decides", () => {
  const slow = { ...base, writesMs: 10_000 };
  expect(outageProblems({ ...row({}), after: [base, slow, base] }, [])).toEqual([]);
  expect(outageProblems({ ...row({}), after: [slow, base, slow] }, [])).toHaveLength(1);
});

test("needing an operator fails only if the release needed none", () => {
  const stuck = row({ writesMs: operatorMs });
  expect(outageProblems({ ...stuck, before: stuck.after }, [])).toEqual([]);
  expect(outageProblems({ ...stuck, before: samples({ writesMs: 140_000 }) }, [])).toEqual([
    "row: worse writes: 140.0s -> operator",
  ]);
});

test("a reason covers only its row, its figure and its limit", () => {
  const slow = row({ writesMs: 9_000 });
  expect(outageProblems(slow, accepted)).toEqual([]);
  for (const other of [{ ...slow, name: "other" }, row({ lostLocks: 1 }), row({ writesMs: 9_001 })])
    expect(outageProblems(other, accepted)).toHaveLength(1);

  expect(renderOutage(slow, accepted).split(/ {2,}/u).join("|")).toBe(
    "row|3|5.0s -> 9.0s|0.0s|0.0s|10|0|1|0|0|0|0|It is safer.",
  );
  expect(renderOutage(slow, [])).toEndWith("WORSE");
});

test("a failed run fails the working tree, and the release only if nothing is left to compare", () => {
  const once = [base, "seed 2: bug", base];
  expect(outageProblems({ ...row({}), after: once }, [])).toEqual(["row: seed 2: bug"]);
  expect(outageProblems({ ...row({}), before: once }, [])).toEqual([]);
  expect(renderOutage({ ...row({}), before: once }, [])).toEndWith("The release fails with seed 2: bug");
  expect(outageProblems({ ...row({}), before: ["a", "b", "c"] }, [])).toEqual([
    "row: no run of the release ended: a",
  ]);
});

test("a row gets more seeds while it is worse without a reason", () => {
  const stops = (writesMs: number) =>
    [0, 1, 3, 4, 9, 21].filter((count) => !needsSeed(row({ writesMs }, count), accepted));
  expect([stops(5_000), stops(9_000), stops(20_000)]).toEqual([[3, 9, 21], [3, 9, 21], [21]]);
  expect([6_700, 6_900].map((writesMs) => needsSeed(row({ writesMs }), []))).toEqual([false, true]);
});

test("each reason names rows of the table", () => {
  const listed = (lastRelease.worseOutages ?? []).flatMap(({ rows }) => Object.keys(rows));
  expect(outages.map(({ name }) => name)).toEqual(expect.arrayContaining(listed));
});

test("words select suites, outages or both", () => {
  expect(selectRuns([])).toEqual({ suiteWords: [], outageWords: [] });
  expect(selectRuns(["reload"])).toEqual({ suiteWords: ["reload"] });
  expect(selectRuns(["outages"])).toEqual({ outageWords: [""] });
  expect(selectRuns(["outages:cut", "tls"])).toEqual({ suiteWords: ["tls"], outageWords: ["cut"] });
});
