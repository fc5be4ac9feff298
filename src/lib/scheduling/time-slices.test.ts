import { expect, test } from "bun:test";
import { setImmediate } from "node:timers/promises";
import { monotonicMs, type Clock } from "../clock.ts";
import { ManualClock } from "../testing/manual-clock.ts";
import { type SlicedWork, completeWork } from "../async/sliced-work.ts";
import { Scheduler, withSlicer } from "./scheduler.ts";
import { SharedWork } from "../async/shared-work.ts";

/** Returns the sizes of the groups in which queries of the given cost pass. */
async function groupsOf(queryCount: number, costMs: number): Promise<number[]> {
  const timers = new ManualClock();
  const passed: number[] = [];
  const clock: Clock = Object.assign(new ManualClock(), {
    monotonicMs: () => monotonicMs(passed.length * costMs),
    after: (_delayMs: number, run: () => void) => timers.after(1, run),
  });
  const slicer = new Scheduler(clock);
  const all = Array.from({ length: queryCount }, (_, at) => at);
  for (const one of all) void slicer.checkpoint("queries").then(() => passed.push(one));
  const sizes: number[] = [];
  for (let before = 0; timers.timerCount > 0; timers.advance(1)) {
    await setImmediate();
    sizes.push(passed.length - before);
    before = passed.length;
  }
  expect(passed).toEqual(all);
  return sizes;
}

// The first timer may fire before the loop has polled for I/O, so it releases nothing.
test.each([
  { queryCount: 60, costMs: 0, sizes: [60] },
  { queryCount: 600, costMs: 0, sizes: [256, 0, 256, 88] },
  { queryCount: 10, costMs: 1, sizes: [4, 0, 4, 2] },
  { queryCount: 3, costMs: 50, sizes: [1, 0, 1, 1] },
])("$queryCount queries of $costMs ms pass in ordered groups", async ({ queryCount, costMs, sizes }) => {
  expect(await groupsOf(queryCount, costMs)).toEqual([...sizes]);
});

/** Simulates an event loop whose time passes only through work. */
function eventLoop() {
  const timers = new ManualClock();
  let spentMs = 0;
  const clock = withSlicer({
    monotonicMs: () => monotonicMs(spentMs),
    wallMs: () => timers.wallMs(),
    after: (delayMs, run) => timers.after(Math.max(1, delayMs), run),
  });
  function* work(costMs = Infinity): SlicedWork<void> {
    for (let count = 0; count < costMs; count += 1) yield void (spentMs += 1);
  }
  async function runSlices(count: number): Promise<void> {
    await setImmediate();
    for (let at = 0; at < count; at += 1) {
      timers.advance(1);
      await setImmediate();
    }
  }
  return { clock, work, runSlices };
}

test("long computations share one slice", async () => {
  const { clock, work, runSlices } = eventLoop();
  for (let count = 0; count < 20; count += 1) void clock.slicer.run(work());
  await runSlices(1);
  const beforeMs = clock.monotonicMs();
  await runSlices(1);
  expect(clock.monotonicMs() - beforeMs).toBe(4);
});

test.each(["queries", "renderings"] as const)(
  "a backlog of %s and a computation alternate",
  async (queue) => {
    const { clock, work, runSlices } = eventLoop();
    let passed = 0;
    for (let count = 0; count < 5_000; count += 1) {
      void clock.slicer.checkpoint(queue).then(() => (passed += 1));
    }
    const passedMeanwhile = Promise.resolve(clock.slicer.run(work(20))).then(() => passed);
    await runSlices(40);
    expect(await passedMeanwhile).toBeWithin(1_000, 2_000);
    expect(passed).toBe(5_000);
  },
);

test("a step that throws fails only its own computation", async () => {
  const { clock, work, runSlices } = eventLoop();
  function* failing(): SlicedWork<void> {
    yield* work(5);
    throw new Error("failed");
  }
  const outcomes = Promise.allSettled([failing(), work(20)].map(async (one) => clock.slicer.run(one)));
  await runSlices(10);
  expect(await outcomes).toMatchObject([{ status: "rejected" }, { status: "fulfilled" }]);
});

test("a step that arrives while a later queue is served runs in the same slice", async () => {
  const slicer = eventLoop().clock.slicer;
  const steps = slicer
    .checkpoint("queries")
    .then(() => slicer.checkpoint("renderings"))
    .then(() => slicer.checkpoint("queries"));
  expect(await Promise.race([steps, setImmediate("delayed")])).toBeUndefined();
});

test("a caller's time does not depend on the number of its requests, and the agent keeps half", async () => {
  const { clock, work, runSlices } = eventLoop();
  const spentMs = { noisy: 0, quiet: 0, own: 0 };
  function* counted(name: keyof typeof spentMs): SlicedWork<void> {
    yield;
    for (const _ of work()) yield void (spentMs[name] += 1);
  }
  for (let count = 0; count < 100; count += 1) void clock.slicer.startJob("", "noisy").run(counted("noisy"));
  void clock.slicer.startJob("", "quiet").run(counted("quiet"));
  void clock.slicer.run(counted("own"));
  expect(spentMs).toEqual({ noisy: 4, quiet: 0, own: 0 });
  await runSlices(21);
  expect(spentMs).toEqual({ noisy: 26, quiet: 20, own: 40 });
});

test("shared work goes on for the remaining reader, and stops with the last", async () => {
  const { clock, work, runSlices } = eventLoop();
  const shared = new SharedWork(work());
  const readers = [new AbortController(), new AbortController()];
  const outcomes = Promise.allSettled(
    readers.map(async (reader) => {
      using job = clock.slicer.startJob("");
      job.startRead(reader);
      await job.run(shared.join());
    }),
  );
  const hasAdvanced: boolean[] = [];
  for (const reader of readers) {
    reader.abort();
    const beforeMs = clock.monotonicMs();
    await runSlices(5);
    hasAdvanced.push(clock.monotonicMs() > beforeMs);
  }
  expect(hasAdvanced).toEqual([true, false]);
  expect(await outcomes).toMatchObject(readers.map(() => ({ reason: { code: "abandoned" } })));
});

test("only a few long reads of one caller are built at a time", async () => {
  const { clock, work, runSlices } = eventLoop();
  const jobs = [...Array<string>(10).fill("noisy"), "quiet"].map((name) => clock.slicer.startJob("", name));
  const built: string[] = [];
  for (const job of jobs) {
    job.startRead({ signal: undefined });
    void Promise.resolve(job.run(work(20))).then(() => built.push(job.principal));
  }
  await runSlices(100);
  expect(built).toEqual(["quiet", "noisy", "noisy"]);
});

test("long work keeps a third of the time beside a flood of small requests", async () => {
  const { clock, work, runSlices } = eventLoop();
  void clock.slicer.run(work());
  await runSlices(3);
  const lengthsMs: number[] = [];
  for (const floodMs of [24, 24, 24, 0]) {
    completeWork(work(floodMs));
    const beforeMs = clock.monotonicMs();
    await runSlices(1);
    lengthsMs.push(clock.monotonicMs() - beforeMs);
  }
  expect(lengthsMs).toEqual([4, 12, 12, 4]);
});
