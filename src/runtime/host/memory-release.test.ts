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

function repeat(count: number, value: number): number[] {
  return Array<number>(count).fill(value);
}

describe.each(["shrink", "collect"])("the CPU time that a %s causes starts no cycle", (cause) => {
  test.each([
    { name: "as measured", steady: 0.06, effect: [0.06, 0.12, 0.08] },
    { name: "just below the limit", steady: 0.099, effect: repeat(8, 0.01) },
    { name: "for ten minutes", steady: 0.06, effect: repeat(120, 0.2) },
    { name: "on two whole cores", steady: 0.06, effect: repeat(6, 2) },
    { name: "on a slow, idle machine", steady: 0, effect: repeat(3, 1) },
  ])("$name", ({ steady, effect }) => {
    expect(countSteps(cause, steady, effect)).toBeLessThanOrEqual(2);
  });
});

test("recompiling in late waves starts no cycle", () => {
  const waves = (share: number): number[] => [0, 0, share, ...repeat(20, 0), share];
  expect(countSteps("shrink", 0.06, waves(0.3))).toBe(1);
  expect(countSteps("shrink", 0.06, waves(1))).toBe(2);
});

/** Counts a step in the two hours after a burst. Each run adds the shares of `effect` to the following samples. */
function countSteps(step: string, steady: number, effect: readonly number[]): number {
  const times = new MemoryReleaseSchedule(0, { cpuMs: 0, heapBytes: smallHeap });
  let pending = [1, 1];
  let cpuMs = 0;
  let count = 0;
  for (let nowMs = sweepMs; nowMs <= 7_200_000; nowMs += sweepMs) {
    cpuMs += (steady + (pending.shift() ?? 0)) * sweepMs;
    if (times.sample(nowMs, { cpuMs, heapBytes: smallHeap }) !== step) continue;
    pending = [...effect];
    count += 1;
  }
  return count;
}

test.each([
  { name: "heavy bursts a minute apart", burst: 5_000, pause: 12, steps: ["collect", "shrink", "release"] },
  {
    name: "light bursts after a long pause",
    burst: busy,
    pause: 70,
    steps: ["collect", "shrink", "release"],
  },
  { name: "light bursts soon after a shrink", burst: busy, pause: 12, steps: ["collect", "release"] },
])("releases memory after $name", ({ burst, pause, steps }) => {
  const round = [burst, ...repeat(pause, quiet)];
  const due = samples([...round, ...round, ...round, ...round]).filter((step) => step !== "-");
  expect(due).toEqual(["shrink", "release", ...steps, ...steps, ...steps]);
});

test("shrinks after every burst of entries", () => {
  const times = new MemoryReleaseSchedule(0, { cpuMs: 0, heapBytes: smallHeap });
  const due = Array.from({ length: 120 }, (_, index) =>
    times.sample((index + 1) * sweepMs, {
      cpuMs: 0,
      heapBytes: smallHeap,
      appliedIndex: 1_000 * Math.floor(index / 12),
    }),
  );
  expect(due.filter((step) => step === "shrink")).toHaveLength(10);
});
