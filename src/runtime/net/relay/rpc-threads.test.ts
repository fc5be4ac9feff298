import { afterEach, describe, expect, test } from "bun:test";
import { randomBytes } from "node:crypto";
import { once } from "node:events";
import { connect, type Socket } from "node:net";
import { must } from "../../../lib/assert.ts";
import type { Connection } from "../../../lib/net.ts";
import { rejection } from "../../../lib/testing/rejection.ts";
import { until } from "../../testing/until.ts";
import type { AcceptRules } from "../../tls/rpc-acceptor.ts";
import { canHandOffSockets } from "../socket-handoff.ts";
import { systemNet } from "../system-net.ts";
import { windowBytes } from "./messages.ts";
import { RpcThreads, type RpcThreadsOptions } from "./rpc-threads.ts";

const closers: (() => unknown)[] = [];
afterEach(async () => {
  for (const close of closers.splice(0)) await close();
});

function open(options: Partial<RpcThreadsOptions> = {}): RpcThreads {
  const threads = new RpcThreads({
    threadsMax: 1,
    isOnDemand: false,
    openCount: () => 0,
    isServer: () => false,
    crashed: (reason) => expect.unreachable(reason),
    ...options,
  });
  closers.push(() => threads.close());
  return threads;
}

/** Returns both ends of a new connection. */
async function pair(): Promise<{ readonly client: Socket; readonly accepted: Connection }> {
  const { promise, resolve } = Promise.withResolvers<Connection>();
  const listener = await systemNet.listen({ host: "127.0.0.1", port: 0 }, resolve);
  const client = connect({ ...listener.address, allowHalfOpen: true }).on("error", () => undefined);
  const accepted = await promise;
  await listener.close();
  closers.push(
    () => client.destroy(),
    () => accepted.destroy(),
  );
  return { client, accepted };
}

class Recorder {
  readonly chunks: Uint8Array[] = [];
  readonly events: string[] = [];
  data = (bytes: Uint8Array): void => void this.chunks.push(bytes);
  ended = (): void => void this.events.push("ended");
  drained = (): void => void this.events.push("drained");
  closed = (error: Error | undefined): void => void this.events.push(error?.message ?? "closed");
}

async function relayed(
  threads = open(),
): Promise<{ readonly client: Socket; readonly connection: Connection; readonly seen: Recorder }> {
  const { client, accepted } = await pair();
  const connection = must(threads.relay(accepted), "the connection must move");
  const seen = new Recorder();
  connection.handle(seen);
  return { client, connection, seen };
}

async function readAll(socket: Socket): Promise<Buffer> {
  const chunks: Buffer[] = [];
  await once(
    socket.on("data", (chunk: Buffer) => chunks.push(chunk)),
    "end",
  );
  return Buffer.concat(chunks);
}

/** More than the kernel's buffers and the window hold together. */
const large = randomBytes(48 * 1024 * 1024);
const handshake = {
  mode: "typed",
  rest: new Uint8Array(),
  rules: {
    server: {
      allowPartialTrustChain: true,
      minVersion: "TLSv1.2",
      handshakeTimeout: 600_000,
      verifies: false,
    },
    authorities: [],
    trustsMesh: false,
    serverName: undefined,
  } satisfies AcceptRules,
} as const;

describe.skipIf(!canHandOffSockets())("RPC threads", () => {
  test("relay every byte value in both directions, also after a half-close", async () => {
    const { client, connection, seen } = await relayed();
    const bytes = Buffer.from(Array.from({ length: 256 }, (_, at) => at));
    client.end(bytes);
    await until("the expected state", () => seen.events.length > 0);
    expect(Buffer.concat(seen.chunks)).toEqual(bytes);
    expect(connection.remote).toEqual({ host: "127.0.0.1", port: client.localPort ?? 0 });
    connection.write(bytes);
    connection.end();
    expect(await readAll(client)).toEqual(bytes);
    await until("the expected state", () => seen.events.length > 1);
    expect(seen.events).toEqual(["ended", "closed"]);
  });

  test("hold back the peer of a paused connection, and lose nothing", async () => {
    const threads = open();
    const { client, connection, seen } = await relayed(threads);
    connection.pause();
    let isSent = false;
    client.end(large, () => (isSent = true));
    // As much passes through the same thread meanwhile.
    const other = await relayed(threads);
    other.client.end(large);
    await until("the expected state", () => other.seen.events.length > 0);
    expect([isSent, seen.chunks.length]).toEqual([false, 0]);
    connection.resume();
    await until("the expected state", () => seen.events.length > 0);
    expect(Buffer.concat(seen.chunks).equals(large)).toBe(true);
  });

  test("report backpressure, and drain once the peer reads", async () => {
    const { client, connection, seen } = await relayed();
    expect(connection.write(large.subarray(0, windowBytes - 1))).toBe(true);
    expect(connection.write(large.subarray(windowBytes - 1))).toBe(false);
    const reading = readAll(client);
    await until("the expected state", () => seen.events.includes("drained"));
    connection.end();
    expect((await reading).equals(large)).toBe(true);
  });

  test("close a paused connection that is destroyed, without delivering its input", async () => {
    const threads = open();
    const { client, connection, seen } = await relayed(threads);
    connection.pause();
    client.write("unread");
    connection.destroy();
    await until("the expected state", () => seen.events.length > 0);
    expect([seen.events, seen.chunks]).toEqual([["closed"], []]);
    expect([...threads.threads].map(({ socketCount }) => socketCount)).toEqual([0]);
  });

  test("send the last output before they stop", async () => {
    const threads = open();
    const { client, connection, seen } = await relayed(threads);
    client.write("hello");
    await until("the expected state", () => seen.chunks.length > 0);
    connection.write(Buffer.from("last"));
    connection.destroy();
    const [text] = await Promise.all([readAll(client), threads.close()]);
    expect(String(text)).toBe("last");
  });

  test("close the connections and handshakes of a crashed thread, and start another", async () => {
    const crashes: string[] = [];
    const threads = open({ crashed: (reason) => void crashes.push(reason) });
    const { client, seen } = await relayed(threads);
    client.write("hello");
    await until("the expected state", () => seen.chunks.length > 0);
    const securing = rejection(must(threads.secure((await pair()).accepted, handshake), "it must move"));
    const reading = readAll(client);
    for (const { worker } of threads.threads) void worker.terminate();
    expect(await securing).toThrow("thread has ended");
    await reading;
    expect([seen.events, crashes.length]).toEqual([["the connection's thread has ended"], 1]);
    const next = await relayed(threads);
    next.client.write("again");
    await until("the expected state", () => next.seen.chunks.length > 0);
  });

  test("on demand, leave the first 16 connections to the main thread", async () => {
    let openCount = 16;
    const threads = open({ isOnDemand: true, openCount: () => openCount });
    const { accepted } = await pair();
    expect([threads.relay(accepted), threads.threads.size]).toEqual([undefined, 0]);
    openCount = 17;
    expect(threads.relay(accepted)).toBeDefined();
    // One of the first has closed, and another arrives.
    expect(threads.relay((await pair()).accepted)).toBeUndefined();
  });

  test("leave the TLS connections of servers to the main thread", async () => {
    const threads = open({ isServer: (host) => host === "127.0.0.1" });
    expect(threads.secure((await pair()).accepted, handshake)).toBeUndefined();
  });
});
