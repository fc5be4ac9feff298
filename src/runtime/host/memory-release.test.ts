/** Tests the memory release schedule, which depends only on CPU time, applied entries and heap size. */
import { describe, expect, test } from "bun:test";
import { ManualClock } from "../../lib/testing/manual-clock.ts";
import { MemoryReleaseSchedule, releaseMemoryWhenIdle } from "./memory-release.ts";

const sweepMs = 5_000;
const smallHeap = 20_000_000;

/** Returns the step due after each five-second interval with the given CPU milliseconds. */
function samples(cpuMs: readonly number[], heapBytes = smallHeap): readonly string[] {
  const times = new MemoryReleaseSchedule(0, { cpuMs: 0, heapBytes });
  let used = 0;
  return cpuMs.map((more, index) => {
    used += more;
    return times.sample((index + 1) * sweepMs, { cpuMs: used, heapBytes }) ?? "-";
  });
}

const quiet = 100;
const busy = 1_000;

describe("an idle process releases memory", () => {
  test.each([
    {
      name: "after ten quiet seconds garbage, after thirty all it can, then pages, and then it is left alone",
      cpuMs: [busy, busy, quiet, quiet, quiet, quiet, quiet, quiet, quiet, quiet, quiet],
      due: ["-", "-", "-", "collect", "-", "-", "-", "shrink", "-", "release", "-"],
    },
    {
      name: "its startup code after ten seconds, and only once",
      cpuMs: [busy, quiet, quiet, quiet, quiet, quiet, quiet, quiet],
      due: ["-", "shrink", "-", "-", "-", "-", "-", "release"],
    },
    {
      name: "never while it is busy",
      cpuMs: [busy, busy, quiet, busy, quiet, busy, busy],
      due: ["-", "-", "-", "-", "-", "-", "-"],
    },
    {
      name: "again after the next busy time",
      cpuMs: [quiet, quiet, quiet, busy, quiet, quiet, quiet],
      due: ["-", "shrink", "-", "-", "-", "collect", "-"],
    },
    {
      name: "not again for the work that giving back was",
      cpuMs: [quiet, quiet, busy, quiet, quiet, quiet, quiet],
      due: ["-", "shrink", "-", "-", "-", "-", "-"],
    },
  ])("$name", ({ cpuMs, due }) => {
    expect(samples(cpuMs)).toEqual(due);
  });

  test("but does not shrink a large heap", () => {
    const due = samples(Array<number>(9).fill(quiet), 400_000_000);
    expect(due).toEqual(["-", "collect", "-", "-", "-", "-", "-", "release", "-"]);
  });

  test("and releases pages again every ten minutes", () => {
    const due = samples(Array<number>(250).fill(quiet));
    expect(due.flatMap((step, sample) => (step === "release" ? [(sample + 1) * sweepMs] : []))).toEqual([
      40_000, 640_000, 1_240_000,
    ]);
  });
});

test("disposing stops the periodic check", () => {
  const clock = new ManualClock();
  const giving = releaseMemoryWhenIdle(clock);
  clock.advance(60_000);
  expect(clock.timerCount).toBe(1);
  giving[Symbol.dispose]();
  expect(clock.timerCount).toBe(0);
});

test.each([
  [10, ["shrink", "release"]],
  [500, []],
])("a follower that applies %d entries a second with little CPU time runs %j", (rate, steps) => {
  const times = new MemoryReleaseSchedule(0, { cpuMs: 0, heapBytes: smallHeap });
  const due: string[] = [];
  for (let nowMs = sweepMs; nowMs <= 60_000; nowMs += sweepMs) {
    const step = times.sample(nowMs, {
      cpuMs: 0,
      heapBytes: smallHeap,
      appliedIndex: (rate * nowMs) / 1_000,
    });
    if (step !== undefined) due.push(step);
  }
  expect(due).toEqual([...steps]);
});
