import { expect, test } from "bun:test";
import { monotonicMs, wallMs, type Clock } from "../lib/clock.ts";
import type { Connection, ConnectionHandler } from "../lib/net.ts";
import { framed } from "./frames.ts";
import { serveStream, type StreamDeps } from "./stream-questions.ts";
import { untimedSlicer } from "../lib/scheduling/scheduler.ts";

const nowhere = { host: "192.0.2.1", port: 1 };

/** A connection whose peer reads only on demand. */
class FakeConnection implements Connection {
  readonly local = nowhere;
  readonly remote = nowhere;
  readonly written: Uint8Array[] = [];
  readonly acts: string[] = [];
  handler: ConnectionHandler | undefined;
  isReading = true;

  handle(handler: ConnectionHandler): void {
    this.handler = handler;
  }

  write(bytes: Uint8Array): boolean {
    this.written.push(bytes);
    return this.isReading;
  }

  end(): void {
    this.acts.push("end");
  }

  destroy(): void {
    this.acts.push("destroy");
  }

  pause(): void {
    this.acts.push("pause");
  }

  resume(): void {
    this.acts.push("resume");
  }
}

function serve(answer: StreamDeps["answer"] = (question) => question): {
  readonly connection: FakeConnection;
  readonly timers: (() => void)[];
} {
  const connection = new FakeConnection();
  const timers: (() => void)[] = [];
  const clock: Clock = {
    monotonicMs: () => monotonicMs(0),
    wallMs: () => wallMs(0),
    slicer: untimedSlicer(),
    after: (_, fn) => {
      timers.push(fn);
      return { [Symbol.dispose]: () => void timers.splice(timers.indexOf(fn), 1) };
    },
  };
  serveStream(connection, { clock, answer, closed: () => undefined });
  return { connection, timers };
}

const settled = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));
const questions = (count: number): Uint8Array =>
  Buffer.concat(Array.from({ length: count }, (_, index) => framed(Uint8Array.of(index))));

test("a client that does not read gets no further answer until it does", async () => {
  const { connection } = serve();
  connection.isReading = false;
  connection.handler?.data(questions(3));
  await settled();
  expect(connection.written.length).toBe(1);
  expect(connection.acts.at(-1)).toBe("pause");
  connection.isReading = true;
  connection.handler?.drained?.();
  await settled();
  expect(connection.written.map((bytes) => bytes[2])).toEqual([0, 1, 2]);
  expect(connection.acts.at(-1)).toBe("resume");
});

test("closes the connection after 128 queries, and drops it if the client never closes", async () => {
  const { connection, timers } = serve();
  connection.handler?.data(questions(200));
  await settled();
  connection.handler?.data(questions(1));
  await settled();
  expect(connection.written.length).toBe(128);
  expect(connection.acts).toEqual(["pause", "end", "resume"]);
  expect(timers.length).toBe(1);
  timers[0]?.();
  expect(connection.acts.at(-1)).toBe("destroy");
});

test("closes an idle connection without leaking a timer", () => {
  const { connection, timers } = serve();
  expect(timers.length).toBe(1);
  timers[0]?.();
  expect(connection.acts).toEqual(["destroy"]);
  connection.handler?.closed(undefined);
  expect(timers.length).toBe(0);
});

test("partial reads do not extend the query timeout", async () => {
  const { connection, timers } = serve();
  const [first] = timers;
  for (const byte of framed(Uint8Array.of(1, 2, 3)).subarray(0, 4)) {
    connection.handler?.data(Uint8Array.of(byte));
  }
  expect(timers).toEqual(first === undefined ? [] : [first]);
  connection.handler?.data(Uint8Array.of(3));
  await settled();
  expect(connection.written.length).toBe(1);
  expect(timers.length).toBe(1);
  expect(timers[0]).not.toBe(first as never);
});

test("a client that half-closes gets every response", async () => {
  const { promise, resolve } = Promise.withResolvers<Uint8Array>();
  const { connection } = serve(() => promise);
  connection.handler?.data(questions(2));
  connection.handler?.ended();
  await settled();
  expect(connection.acts).toEqual(["pause"]);
  resolve(Uint8Array.of(9));
  await settled();
  expect(connection.written.length).toBe(2);
  expect(connection.acts).toEqual(["pause", "end"]);
});

test("closes immediately if the client half-closes without a query", () => {
  const { connection } = serve();
  connection.handler?.ended();
  expect(connection.acts).toEqual(["end"]);
});

test("no writes or timers remain after the connection closes", async () => {
  const { promise, resolve } = Promise.withResolvers<Uint8Array>();
  const { connection, timers } = serve(() => promise);
  connection.handler?.data(questions(2));
  connection.handler?.closed(undefined);
  resolve(Uint8Array.of(9));
  await settled();
  expect(connection.written).toEqual([]);
  expect(timers).toEqual([]);
});
