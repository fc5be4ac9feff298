/**
 * Remembers the elapsed time of each test group, so that the longest ones start first, and the CPU time of each group
 * and file, which bounds the duration of CI.
 *
 * A new clone starts from `timings.json`, which `UPDATE_TIMINGS=1 npm test -- --all --release` rewrites.
 */
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import type { GroupOutcome, TestGroup } from "./process.ts";

const committedFile = "tools/runner/timings.json";
const savedFile = "node_modules/.cache/test-timings.json";

/** A file that shares its process has no elapsed time, and no row if it takes under half a second. */
type Timings = Readonly<Record<string, { readonly seconds?: number; readonly cpuSeconds: number }>>;
type Measurement = Pick<GroupOutcome, "name" | "ms" | "processorMs" | "processorMsByFile">;

/** A group without a timing starts first, since it may be long. */
export function longestFirst(root: string, groups: readonly TestGroup[]): readonly TestGroup[] {
  const timings = { ...readTimings(join(root, committedFile)), ...readTimings(join(root, savedFile)) };
  const secondsOf = ({ name }: TestGroup): number => timings[name]?.seconds ?? Number.MAX_SAFE_INTEGER;
  return groups.toSorted((one, other) => secondsOf(other) - secondsOf(one));
}

export function saveTimings(
  root: string,
  outcomes: readonly Measurement[],
  { isCommitted }: { readonly isCommitted: boolean },
): void {
  const rows = outcomes.flatMap((outcome) => Object.entries(timingsOf(outcome)));
  const measured = Object.fromEntries(rows.toSorted(([one], [other]) => (one < other ? -1 : 1)));
  writeTimings(join(root, savedFile), { ...readTimings(join(root, savedFile)), ...measured });
  if (isCommitted) writeTimings(join(root, committedFile), measured);
}

function timingsOf({ name, ms, processorMs, processorMsByFile }: Measurement): Timings {
  const files = Object.entries(processorMsByFile)
    .map(([path, fileMs]) => [path, { cpuSeconds: Math.round(fileMs / 1_000) }] as const)
    .filter(([, { cpuSeconds }]) => cpuSeconds > 0);

  return {
    ...Object.fromEntries(files),
    [name]: { seconds: Math.ceil(ms / 1_000), cpuSeconds: Math.ceil(processorMs / 1_000) },
  };
}

function readTimings(file: string): Timings {
  try {
    return JSON.parse(readFileSync(file, "utf8")) as Timings;
  } catch {
    // A missing or damaged file costs only the order.
    return {};
  }
}

function writeTimings(file: string, timings: Timings): void {
  mkdirSync(dirname(file), { recursive: true });
  const rows = Object.entries(timings).map(([name, timing]) => {
    const fields = Object.entries(timing).map(([key, value]) => `"${key}": ${value}`);
    return `  ${JSON.stringify(name)}: { ${fields.join(", ")} }`;
  });
  writeFileSync(file, `{\n${rows.join(",\n")}\n}\n`);
}
