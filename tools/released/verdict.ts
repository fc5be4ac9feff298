/** Compares the results of a release's tests with the expected ones. */
import type { GroupOutcome } from "../runner/process.ts";
import type { AcceptedOutage } from "./outage-verdict.ts";
import type { Suite } from "./suites.ts";

export interface ExpectedFailure {
  readonly suite: string;
  /** The wrong result that the tests demand, or their assumption that no longer holds. */
  readonly reason: string;
  /** Maps each test's full name to text in its failure, so that a failure for another reason is not accepted. */
  readonly tests: Readonly<Record<string, string>>;
  /** The tests depend on timing, and so may also pass. */
  readonly isRace?: true;
}

export interface Release {
  readonly commit: string;
  /** Number of tests in a full run, skipped ones included. */
  readonly tests: number;
  readonly failures: readonly ExpectedFailure[];
  readonly worseOutages?: readonly AcceptedOutage[];
}

export interface SuiteResult {
  readonly suite: Suite;
  readonly outcome: Pick<GroupOutcome, "passed" | "failed" | "skipped" | "output">;
  /** One part's name for each use of it. */
  readonly usage: readonly string[];
}

/** Parses the output of `bun test`, where a failure's details precede its name and a summary may repeat the name. */
function parseFailures(output: string): ReadonlyMap<string, string> {
  const failures = new Map<string, string>();
  let start = 0;
  for (const { 0: line, 1: test = "", index } of output.matchAll(/^\(fail\) (.*?)(?: \[[\d.]+m?s\])?$/gmu)) {
    if (!failures.has(test)) failures.set(test, output.slice(start, index));
    start = index + line.length;
  }
  return failures;
}

/** Returns one line for each deviation in a suite. */
export function suiteProblems(
  { suite, outcome, usage }: SuiteResult,
  listed: readonly ExpectedFailure[],
): readonly string[] {
  const failures = parseFailures(outcome.output);
  const own = listed.filter((one) => one.suite === suite.name);
  const expected = new Map(own.flatMap(({ tests }) => Object.entries(tests)));
  const problems = suite.parts
    .filter((part) => !usage.includes(part))
    .map((part) => `did not use the working tree's ${part}`);
  if (outcome.passed + failures.size === 0) problems.push("ran no test");
  if (outcome.failed > failures.size || outcome.output.includes("# Unhandled error"))
    problems.push("failed outside of a test");
  for (const [test, details] of failures) {
    const text = expected.get(test);
    if (text === undefined) problems.push(`unexpected failure: ${test}`);
    else if (!details.includes(text)) problems.push(`failed for another reason: ${test}`);
  }
  for (const test of own.flatMap(({ tests, isRace }) => (isRace === true ? [] : Object.keys(tests))))
    if (!failures.has(test)) problems.push(`expected to fail, but did not: ${test}`);
  return problems.map((problem) => `${suite.name}: ${problem}`);
}

/** Returns the deviations that only a run of all suites shows. */
export function fullRunProblems(results: readonly SuiteResult[], release: Release): readonly string[] {
  const seen = results.reduce(
    (sum, { outcome }) => sum + outcome.passed + outcome.failed + outcome.skipped,
    0,
  );
  const problems = release.failures
    .filter((one) => !results.some(({ suite }) => suite.name === one.suite))
    .map(({ suite }) => `${suite}: has an expected failure, but did not run`);
  if (seen !== release.tests)
    problems.push(`saw ${seen} tests, but tools/released/releases.ts lists ${release.tests}`);
  return problems;
}
