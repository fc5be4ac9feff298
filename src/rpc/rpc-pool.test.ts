import { describe, expect, test } from "bun:test";
import { ManualClock, settled } from "../lib/testing/manual-clock.ts";
import { connectionPair } from "../lib/testing/memory-connection.ts";
import type { Connection, Net } from "../lib/net.ts";
import { RpcConnectionError } from "../wire/rpc/error-text.ts";
import { statusLeader } from "../wire/rpc/methods.ts";
import { DCSpecificRequest } from "../wire/structs/common.ts";
import { RpcPool, serverPoolOptions } from "./rpc-pool.ts";
import { testMethod, startTestRpcServer } from "./testing/kit.ts";

const request = DCSpecificRequest.make({ Datacenter: "dc1" });
const call = { method: statusLeader, request };
const failure = (promise: Promise<unknown>): Promise<unknown> =>
  promise.then(
    () => "no failure",
    (error: unknown) => error,
  );

describe("a server that is declared dead", () => {
  test("fails in-flight calls immediately but can still be called", async () => {
    let answering = false;
    const rpcServer = await startTestRpcServer({
      methods: [
        testMethod(statusLeader, () => (answering ? Promise.resolve("here") : new Promise(() => undefined))),
      ],
    });
    const { pool, server } = rpcServer;
    const waiting = failure(pool.call(server, call));
    await settled();
    pool.lost({ host: "10.0.0.7", port: 8300 });
    expect(pool.connectionCount).toBe(1);
    pool.lost(server.rpc);
    const error = (await waiting) as RpcConnectionError;
    expect(error).toBeInstanceOf(RpcConnectionError);
    expect([error.mayHaveArrived, pool.connectionCount]).toEqual([true, 0]);
    answering = true;
    expect(await pool.call(server, call)).toBe("here");
  });

  test("does not keep a connection whose dial was given up on", async () => {
    const dials: ((connection: Connection) => void)[] = [];
    const net = {
      connect: () => new Promise<Connection>((resolve) => void dials.push(resolve)),
    } satisfies Pick<Net, "connect"> as unknown as Net;
    const pool = new RpcPool({ net, clock: new ManualClock() }, serverPoolOptions);
    const server = { name: "s1", rpc: { host: "10.0.0.1", port: 8300 } };
    const closed = new Set<number>();
    const complete = async (dial: number): Promise<void> => {
      const ends = { near: { host: "10.0.0.2", port: dial + 1 }, far: server.rpc };
      const [near, far] = connectionPair({ ...ends, defer: queueMicrotask, isCut: () => false });
      const close = (): void => void closed.add(dial);
      far.handle({ data: () => undefined, ended: close, closed: close });
      dials[dial]?.(near);
      await settled();
    };
    const first = failure(pool.call(server, call));
    pool.lost(server.rpc);
    await first;
    const second = failure(pool.call(server, call));
    await complete(1);
    await complete(0);
    expect([...closed]).toEqual([0]);
    pool.close();
    expect(await second).toBeInstanceOf(RpcConnectionError);
  });

  test("gets a short dial timeout until it recovers", async () => {
    const timeouts: number[] = [];
    const net = {
      connect: (_, { timeoutMs }) => {
        timeouts.push(timeoutMs);
        return new Promise(() => undefined);
      },
    } satisfies Pick<Net, "connect"> as unknown as Net;
    const pool = new RpcPool({ net, clock: new ManualClock() }, serverPoolOptions);
    const server = { name: "s1", rpc: { host: "10.0.0.1", port: 8300 } };
    const dialling = failure(pool.call(server, call));
    await settled();
    pool.lost(server.rpc);
    const error = (await dialling) as RpcConnectionError;
    expect(error.message).toBe(
      "rpc error getting client: failed to get conn: dial tcp 10.0.0.1:8300: the server has failed",
    );
    expect(error.mayHaveArrived).toBe(false);
    void failure(pool.call(server, call));
    await settled();
    pool.lost(server.rpc);
    pool.found(server.rpc);
    await settled();
    void failure(pool.call(server, call));
    expect(timeouts).toEqual([10_000, 1_000, 10_000]);
  });
});

test.each([
  ["a server that is declared dead", "a reset"],
  ["a failed keepalive", "a reset"],
  ["the pool's close", "its end"],
])("after %s, the server sees %s", async (cause, expected) => {
  const server = { name: "s1", rpc: { host: "10.0.0.1", port: 8300 } };
  const ends = { near: { host: "10.0.0.2", port: 1 }, far: server.rpc };
  const [near, far] = connectionPair({ ...ends, defer: queueMicrotask, isCut: () => false });
  const seen: string[] = [];
  far.handle({
    data: () => undefined,
    ended: () => seen.push("its end"),
    closed: (error) => error && seen.push("a reset"),
  });
  const clock = new ManualClock();
  const net = { connect: () => Promise.resolve(near) } satisfies Pick<Net, "connect"> as unknown as Net;
  const pool = new RpcPool({ net, clock }, serverPoolOptions);
  const waiting = failure(pool.call(server, call));
  await settled();

  if (cause.includes("dead")) pool.lost(server.rpc);
  else if (cause.includes("close")) pool.close();
  await clock.pass(45_000);

  expect(await waiting).toBeInstanceOf(RpcConnectionError);
  expect(seen).toEqual([expected]);
});
