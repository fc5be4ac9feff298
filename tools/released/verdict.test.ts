import { expect, test } from "bun:test";
import { suitesOf } from "./suites.ts";
import { fullRunProblems, suiteProblems, type SuiteResult } from "./verdict.ts";

const listed = [{ suite: "kv", tests: { "get > status": "Received: 404" }, reason: "responded with 500" }];
const failure = "Received: 404\n(fail) get > status [1.20ms]\n";

function result(outcome: Partial<SuiteResult["outcome"]>, usage = ["program"]): SuiteResult {
  return {
    suite: { name: "kv", path: "kv.test.ts", parts: ["program"] },
    outcome: { passed: 2, failed: 0, skipped: 0, output: "", ...outcome },
    usage,
  };
}

test.each([
  ["the listed failure", failure, []],
  ["a listed failure that passes", "", ["kv: expected to fail, but did not: get > status"]],
  ["another failure", `${failure}(fail) put\n`, ["kv: unexpected failure: put"]],
  ["another reason", failure.replace("404", "403"), ["kv: failed for another reason: get > status"]],
  ["a stray error", `${failure}# Unhandled error between tests`, ["kv: failed outside of a test"]],
])("judges %s", (_what, output, problems) => {
  const failed = output.split("(fail)").length - 1;
  expect(suiteProblems(result({ failed, output }), listed)).toEqual(problems);
});

test("a listed race may pass, but not fail for another reason", () => {
  const races = listed.map((one) => ({ ...one, isRace: true as const }));
  const problemsOf = (output: string) =>
    suiteProblems(result({ failed: output === "" ? 0 : 1, output }), races);
  expect([problemsOf(""), problemsOf(failure)]).toEqual([[], []]);
  expect(problemsOf(failure.replace("404", "403"))).toEqual(["kv: failed for another reason: get > status"]);
});

test("rejects a suite that crashes, skips everything, or never starts the program", () => {
  expect(suiteProblems(result({ failed: 1 }), [])).toEqual(["kv: failed outside of a test"]);
  expect(suiteProblems(result({ passed: 0, skipped: 2 }), [])).toEqual(["kv: ran no test"]);
  expect(suiteProblems(result({}, ["cli"]), [])).toEqual(["kv: did not use the working tree's program"]);
});

test("a full run must see all tests, and the suite of each expected failure", () => {
  const release = { commit: "abc", tests: 2, failures: listed };
  expect(fullRunProblems([result({})], release)).toEqual([]);
  expect(fullRunProblems([], release)).toEqual([
    "kv: has an expected failure, but did not run",
    "saw 0 tests, but tools/released/releases.ts lists 2",
  ]);
});

test("rejects a release that lacks a selected file", () => {
  expect(() => suitesOf((path) => !path.includes("reload"))).toThrow("the release lacks test/agent/reload");
});
