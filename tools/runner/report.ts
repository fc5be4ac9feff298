/** Prints the results of test processes. */
import type { GroupOutcome } from "./process.ts";

/** Runs with less CPU time get no cost report. */
const longRunMs = 60_000;

const seconds = (ms: number): string => (ms / 1_000).toFixed(1).padStart(6);

export function printOutcome({ name, passed, failed, skipped, ms, processorMs }: GroupOutcome): void {
  const counts = [`${passed} passed`];
  if (failed > 0) counts.push(`${failed} failed`);
  if (skipped > 0) counts.push(`${skipped} skipped`);
  console.log(
    `${failed > 0 ? "FAIL" : "ok  "} ${seconds(ms)} s ${seconds(processorMs)} s of CPU  ${name}: ${counts.join(", ")}`,
  );
}

/** Prints the groups that used the most CPU time. */
function printCostliest(outcomes: readonly GroupOutcome[]): void {
  const totalMs = outcomes.reduce((total, { processorMs }) => total + processorMs, 0);
  if (totalMs < longRunMs) return;
  console.log(`\n${seconds(totalMs)} s of processor time, most of it for`);
  const costliest = outcomes.toSorted((one, other) => other.processorMs - one.processorMs).slice(0, 10);
  for (const { name, processorMs } of costliest) console.log(`${seconds(processorMs)} s  ${name}`);
}

/** Prints failures, skip reasons and totals. Returns the exit code. */
export function conclude(outcomes: readonly GroupOutcome[]): number {
  printCostliest(outcomes);
  for (const { name, output } of outcomes.filter(({ failed }) => failed > 0)) {
    console.log(`\n── ${name}\n${output.trim()}`);
  }
  // CI services may keep only the end of a log, so each failure's first line is repeated there.
  const failures = outcomes.filter(({ failed }) => failed > 0);
  if (failures.length > 0) console.log("\n── failures");
  for (const { name, output } of failures) {
    const lines = output.match(/^(?:error:|\w*Error:|\(fail\)|.*fatal error).{0,300}/gmu) ?? [];
    console.log([name, ...[...new Set(lines)].slice(0, 10)].join("\n  "));
  }
  const reasons = outcomes.flatMap(({ output }) => output.match(/^skipped: .*$/gmu) ?? []);
  console.log(["", ...new Set(reasons)].join("\n"));
  const sum = (of: (one: GroupOutcome) => number): number =>
    outcomes.reduce((total, one) => total + of(one), 0);
  const [passed, failed] = [sum((one) => one.passed), sum((one) => one.failed)];
  console.log(`${passed} passed, ${failed} failed, ${sum((one) => one.skipped)} skipped`);
  return failed === 0 ? 0 : 1;
}
