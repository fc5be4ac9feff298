import { expect, test } from "bun:test";
import { ManualClock } from "../../lib/testing/manual-clock.ts";
import { backlogBytesMax, OutputQueue } from "./output-queue.ts";
import type { OutputTarget } from "./output-target.ts";

interface Options {
  readonly kind?: OutputTarget["kind"];
  /** False if every write needs a thread. */
  readonly canWriteNow?: boolean;
  readonly isLog?: boolean;
}

/** A queue in front of a reader that takes `room` bytes. A thread's write ends with `finishWrite`. */
function setUp({ kind = "stream", canWriteNow = true, isLog = false }: Options = {}) {
  const clock = new ManualClock();
  const reader = {
    room: 0,
    text: "",
    attempts: 0,
    polls: 0,
    sleptMs: 0,
    error: undefined as Error | undefined,
  };
  const threads: (() => void)[] = [];

  const targetOf = (mark: string): OutputTarget => {
    const take = (bytes: Uint8Array): number => {
      reader.attempts += 1;
      if (reader.error !== undefined) throw reader.error;
      const taken = bytes.subarray(0, reader.room);
      reader.room -= taken.length;
      if (taken.length > 0) reader.text += mark + Buffer.from(taken).toString();
      return taken.length;
    };
    return {
      kind,
      identity: "one",
      writeNow: (bytes) => (canWriteNow ? take(bytes) : undefined),
      writeOnThread: (bytes, done) => threads.push(() => done(reader.error, reader.error ? 0 : take(bytes))),
      writeBlocking: take,
      awaitRoom: () => void (reader.polls += 1),
    };
  };

  const queue = new OutputQueue({
    clock,
    afterIo: (run) => clock.after(1, run),
    sleepNow: (delayMs) => void (reader.sleptMs += delayMs),
    isLog: () => isLog,
    mayBlock: () => false,
  });
  const finishWrite = (): void => threads.shift()?.();
  return { clock, reader, queue, out: targetOf(""), err: targetOf("!"), threads, finishWrite };
}

const overfull = "x".repeat(backlogBytesMax + 1);
const bytesOf = (text: string): Uint8Array => Buffer.from(text);
const isDone = (promise: Promise<void>): boolean => Bun.peek.status(promise) === "fulfilled";

test("writes at once what fits, and the rest in order to its own target", async () => {
  const { clock, reader, queue, out, err } = setUp();
  reader.room = 2;
  const reused = bytesOf("abc");
  queue.write(out, reused);
  reused.fill(0);
  queue.write(err, "d");
  queue.write(err, "e");
  queue.write(out, "f");
  expect(reader.text).toBe("ab");

  const flushed = queue.flush();
  await clock.pass(60_000);
  expect(isDone(flushed)).toBe(false);
  reader.room = 100;
  await clock.pass(100);
  expect([reader.text, isDone(flushed), clock.timerCount]).toEqual(["abc!def", true, 0]);
});

test.each([
  { isLog: false, polls: 5 },
  { isLog: true, polls: 0 },
])("polls a full pipe briefly, and then backs off: %j", async ({ isLog, polls }) => {
  const { clock, reader, queue, out } = setUp({ isLog });
  await clock.pass(60_000);
  queue.write(out, "a");
  await clock.pass(10_000);
  expect(reader.polls).toBe(polls);
  expect(reader.attempts).toBeLessThan(130);
});

test("uses one thread at a time, and retries if the descriptor is non-blocking and full", async () => {
  const { clock, reader, queue, out, threads, finishWrite } = setUp({ canWriteNow: false });
  queue.write(out, "ab");
  queue.write(out, "c");
  expect([threads.length, queue.holdsThread]).toEqual([1, true]);

  finishWrite();
  expect([threads.length, queue.holdsThread]).toEqual([0, false]);
  await clock.pass(1);
  for (const room of [1, 1, 1]) {
    reader.room = room;
    finishWrite();
  }
  expect([reader.text, threads.length]).toEqual(["abc", 0]);
});

test.each([
  { kind: "stream", canWriteNow: true, isProblem: false },
  { kind: "stream", canWriteNow: false, isProblem: false },
  { kind: "file", canWriteNow: false, isProblem: true },
] as const)("a failed write loses only its own bytes: %j", async ({ isProblem, ...options }) => {
  const { reader, queue, out, finishWrite } = setUp(options);
  reader.room = 100;
  for (const error of [new Error("failed"), undefined]) {
    reader.error = error;
    queue.write(out, error === undefined ? "kept" : "lost");
    finishWrite();
  }
  await queue.flush();
  expect([reader.text, queue.problem !== undefined]).toEqual(["kept", isProblem]);
});

test.each([
  { kind: "stream", isLog: true, waitMs: 0, isKept: false },
  { kind: "stream", isLog: false, waitMs: 30_000, isKept: true },
  { kind: "file", isLog: true, waitMs: 29_999, isKept: true },
  { kind: "file", isLog: false, waitMs: 30_000, isKept: false },
] as const)("output beyond the limit: %j", async ({ waitMs, isKept, ...options }) => {
  const { clock, reader, queue, out, threads, finishWrite } = setUp({ ...options, canWriteNow: false });
  queue.write(out, overfull);
  await clock.pass(waitMs);
  queue.write(out, "end");

  reader.room = Infinity;
  while (threads.length > 0) finishWrite();
  expect(reader.text.length - overfull.length).toBe(isKept ? 3 : 0);
});

test.each([true, false])(
  "a delivery is never dropped, and reports its own error: %p",
  async (canWriteNow) => {
    const { clock, reader, queue, out, threads, finishWrite } = setUp({ isLog: true, canWriteNow });
    const drain = async (): Promise<void> => {
      await clock.pass(100);
      while (threads.length > 0) finishWrite();
    };
    queue.write(out, overfull);
    const waiting = queue.deliver(out, bytesOf("end"));
    expect(isDone(waiting)).toBe(false);
    reader.room = Infinity;
    await drain();
    await waiting;
    expect(reader.text.slice(overfull.length)).toBe("end");

    for (const error of [new Error("failed"), undefined]) {
      reader.error = error;
      const outcome = queue.deliver(out, bytesOf("a")).catch((reason: unknown) => reason);
      await drain();
      expect(await outcome).toBe(error);
    }
  },
);

test("a child waits for a slow reader, but only a second for a stalled one", async () => {
  const { clock, reader, queue, out } = setUp();
  queue.write(out, "abcdef");
  const first = queue.flushUnlessStalled();
  for (let step = 0; step < 4; step += 1) {
    reader.room = 1;
    await clock.pass(600);
  }
  expect(isDone(first)).toBe(false);

  await clock.pass(600);
  expect([isDone(first), isDone(queue.flushUnlessStalled())]).toEqual([true, true]);
});

test("a relay stops its child at the limit, and drops output once the reader has hung", async () => {
  const { clock, reader, queue, out } = setUp();
  const small = queue.relay(out, bytesOf("a"));
  await clock.pass(1_000);
  const large = queue.relay(out, bytesOf(overfull));
  const beside = queue.relay(out, bytesOf("b"));
  await clock.pass(28_000);
  expect([small, large, beside].map((promise) => isDone(promise))).toEqual([true, false, false]);

  await clock.pass(1_000);
  await Promise.all([large, queue.relay(out, bytesOf("dropped"))]);
  reader.room = Infinity;
  await clock.pass(100);
  expect(reader.text === `a${overfull}b`).toBe(true);
});

test("at exit, writes what fits without waiting for the reader", () => {
  const { reader, queue, out } = setUp();
  queue.write(out, "ab");
  reader.room = 3;
  queue.writeAtExit();
  queue.write(out, "cd");
  expect([reader.text, reader.sleptMs]).toEqual(["abc", 0]);
});

test.each([
  { idleMs: 0, writes: 2, sleptMs: 50 },
  { idleMs: 1_000, writes: 1, sleptMs: 0 },
])("at exit, gives a thread a moment unless its reader has stalled: %j", ({ idleMs, writes, sleptMs }) => {
  const { clock, reader, queue, out, threads } = setUp({ canWriteNow: false });
  queue.write(out, "a");
  queue.write(out, "b");
  clock.advance(idleMs);
  queue.writeAtExit();
  expect([threads.length, reader.sleptMs]).toEqual([writes, sleptMs]);
});
