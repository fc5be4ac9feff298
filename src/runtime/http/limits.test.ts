/** Tests that slow, idle and oversized clients are rejected and counted. */
import { afterAll, beforeEach, expect, test } from "bun:test";
import { connect, type Socket } from "node:net";
import { setImmediate as nextTurn } from "node:timers/promises";
import type { App } from "../../http/app.ts";
import { messageOf } from "../../lib/errors.ts";
import { until } from "../testing/until.ts";
import type { HttpRefusal } from "./refusals.ts";
import type { Listener, ListenOptions } from "./listener.ts";
import { listenerFor } from "./testing/listen.ts";

const listenHttp = listenerFor(import.meta.url);

const refusals: HttpRefusal[] = [];
const listeners: Listener[] = [];
beforeEach(() => void refusals.splice(0));
afterAll(() => Promise.all(listeners.map((one) => one.close())));

/** Ends the blocking query and the stream. */
const release = Promise.withResolvers<void>();

async function* lateEvent(): AsyncGenerator<string> {
  await release.promise;
  yield "event";
}

const app: App = async (request) => {
  if (request.path === "/blocking") await release.promise;
  if (request.path === "/stream") return { status: 200, headers: {}, body: lateEvent() };
  if (request.path === "/unread") return { status: 200, headers: {}, body: "unread" };
  const body = await request.body(1_000_000).catch((error: unknown) => messageOf(error));
  return { status: 200, headers: {}, body: typeof body === "string" ? body : String(body.length) };
};

async function port(options: ListenOptions = {}): Promise<number> {
  const refused = (reason: HttpRefusal): void => void refusals.push(reason);
  const where = { kind: "tcp", host: "127.0.0.1", port: 0 } as const;
  const listener = await listenHttp(app, where, { refused, sweepMs: 30, ...options });
  listeners.push(listener);
  return listener.port;
}

/** Returns all data received until the server closes. `begun` may send more. */
function exchange(
  to: number,
  text: string,
  begun: (socket: Socket) => void = () => undefined,
): Promise<string> {
  return new Promise((resolve, reject) => {
    let response = "";
    const socket = connect({ port: to, host: "127.0.0.1", allowHalfOpen: true });
    socket.setEncoding("latin1").on("data", (piece) => (response += String(piece)));
    socket.on("error", reject);
    socket.on("end", () => {
      socket.destroy();
      resolve(response);
    });
    socket.write(text);
    begun(socket);
  });
}

/** Sends one byte every millisecond. */
function drip(socket: Socket, byte: string): void {
  const dripping = setInterval(() => socket.write(byte), 1);
  socket.on("close", () => clearInterval(dripping));
}

const head = (path: string, more = ""): string => `PUT ${path} HTTP/1.1\r\nHost: x\r\n${more}`;

test("a head that is never finished", async () => {
  const response = await exchange(await port(), head("/a", "A: "), (socket) => drip(socket, "a"));
  expect(response).toStartWith("HTTP/1.1 408 Request Timeout");
  await until("a refusal", () => refusals.length > 0);
  expect(refusals).toEqual(["slow_head"]);
});

test.each([
  { path: "/read", answered: "timed out reading the request body" },
  { path: "/unread", answered: "unread" },
])("a trickling body: $path", async ({ path, answered: responded }) => {
  const request = head(path, "Content-Length: 100000\r\n\r\n");
  expect(await exchange(await port(), request, (socket) => drip(socket, "a"))).toEndWith(responded);
  await until("a refusal", () => refusals.length > 0);
  expect(refusals).toEqual(["slow_body"]);
});

test("configured timeouts drop slow and idle clients, but no blocking query or stream", async () => {
  const readTimeouts = { readMs: 1, readHeaderMs: 1, idleMs: 1 };
  const to = await port({ readTimeouts, unreadMs: 1, sweepMs: 600_000 });
  const waiting = ["/blocking", "/stream"].map((path) =>
    exchange(to, head(path, "Connection: close\r\n\r\n")),
  );
  const dropped = ["", head("/a", "\r\n"), head("/a"), head("/a", "Content-Length: 9\r\n\r\n")];
  expect(await Promise.all(dropped.map((text) => exchange(to, text)))).toEqual([
    "",
    expect.stringContaining("200 OK"),
    expect.stringContaining("408 Request Timeout"),
    expect.stringContaining("timed out reading the request body"),
  ]);
  release.resolve();
  expect(await Promise.all(waiting)).toEqual([
    expect.stringContaining("200 OK"),
    expect.stringContaining("event"),
  ]);
});

test("an idle connection is closed without counting a rejection", async () => {
  expect(await exchange(await port(), "")).toBe("");
  expect(await exchange(await port(), head("/a", "\r\n"))).toEndWith("\r\n\r\n0");
  expect(refusals).toEqual([]);
});

test.each([
  { what: "too long a head", text: head("/a", `A: ${"a".repeat(2_000)}\r\n\r\n`), reason: "head" },
  { what: "too many fields", text: head("/a", `${"A: b\r\n".repeat(1_001)}\r\n`), reason: "head" },
  { what: "nonsense", text: "nonsense\r\n\r\n", reason: "malformed" },
] as const)("$what", async ({ what, text, reason }) => {
  const headerBytesMax = what === "too long a head" ? 1_000 : 100_000;
  expect(await exchange(await port({ headerBytesMax }), text)).toStartWith("HTTP/1.1 4");
  await until("a refusal", () => refusals.length > 0);
  expect(refusals).toEqual([reason]);
});

test("too many connections", async () => {
  const clients: string[] = [];
  const onOverLimit = (from: string): void => void clients.push(from);
  const to = await port({ onOverLimit, connectionsPerClientMax: 1, sweepMs: 60_000 });
  const first = connect(to, "127.0.0.1");
  first.write(head("/a", "\r\n"));
  await new Promise((resolve) => first.once("data", resolve));
  expect(await exchange(to, "")).toStartWith("HTTP/1.1 429");
  await until("a refusal", () => refusals.length > 0);
  expect(refusals).toEqual(["connections"]);
  expect(clients).toEqual([expect.stringContaining("127.0.0.1:")]);
  first.destroy();
});

test("a connection that its client has closed does not count against the next", async () => {
  const writerCount = 8;
  const to = await port({ connectionsPerClientMax: writerCount, sweepMs: 60_000 });
  const statuses = new Set<string>();
  const write = async (_: unknown, writer: number): Promise<void> => {
    for (let round = 0; round < 25; round += 1) {
      // Puts the writers out of step, so that new connections arrive while others wait.
      for (let turn = (writer + round) % 4; turn > 0; turn -= 1) await nextTurn();
      const socket = connect(to, "127.0.0.1");
      socket.write(head("/a", "\r\n"));
      statuses.add(String(await new Promise((resolve) => socket.once("data", resolve))).slice(0, 12));
      await new Promise((resolve) => socket.destroy().once("close", resolve));
    }
  };

  await Promise.all(Array.from({ length: writerCount }, write));
  expect([...statuses]).toEqual(["HTTP/1.1 200"]);
});
