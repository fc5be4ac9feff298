import { expect, test } from "bun:test";
import { settled } from "../lib/testing/manual-clock.ts";
import { kvsGet } from "../wire/rpc/methods.ts";
import type { Confirmation, Dependency } from "../wire/rpc/dependency.ts";
import { IndexedDirEntries, KeyRequest } from "../wire/kv/structs.ts";
import { noMetrics } from "../lib/metrics.ts";
import { Retention } from "../lib/retention/retention.ts";
import { startTestRpcServer, testMethod } from "./testing/kit.ts";
import { confirmTickets } from "./tickets.ts";

async function setUp(retention: Retention | undefined) {
  const state = { confirmation: 7 as Confirmation | Promise<Confirmation>, heldCount: 0, requestCount: 0 };
  const dependencyOf = (): Dependency => {
    state.heldCount += 1;
    return { confirm: () => state.confirmation, [Symbol.dispose]: () => void (state.heldCount -= 1) };
  };
  const { pool, server, clock } = await startTestRpcServer({
    methods: [testMethod(kvsGet, () => Promise.resolve(IndexedDirEntries.zero))],
    metrics: { ...noMetrics, count: (name) => void (state.requestCount += Number(name === "rpc.request")) },
    retention,
    dependencyOf,
  });
  const read = async (): Promise<Dependency | undefined> => {
    let held: Dependency | undefined;
    await pool.call(server, {
      method: kvsGet,
      request: KeyRequest.zero,
      onDependency: (one) => (held = one),
    });
    return held;
  };
  // Dials.
  await read();
  return { state, pool, server, clock, read };
}

test("one RPC confirms the tickets of an iteration, and an outdated one is released", async () => {
  const { state, read } = await setUp(new Retention());
  const [first, second] = [await read(), await read()];
  state.requestCount = 0;
  expect(await Promise.all([first?.confirm(), second?.confirm(), first?.confirm()])).toEqual([7, 7, 7]);
  expect(state.requestCount).toBe(1);
  state.confirmation = undefined;
  expect([await first?.confirm(), state.heldCount]).toEqual([undefined, 1]);
  state.confirmation = 7;
  expect([await first?.confirm(), await second?.confirm()]).toEqual([undefined, 7]);
});

test("tickets end with their connection, and mean nothing on the next", async () => {
  const { state, pool, server, read } = await setUp(new Retention());
  const old = await read();
  pool.lost(server.rpc);
  await settled();
  expect(state.heldCount).toBe(0);
  await read();
  await read();
  expect(await old?.confirm()).toBeUndefined();
});

test("a confirmation that takes a second counts as outdated", async () => {
  const { state, clock, read } = await setUp(new Retention());
  const held = await read();
  state.confirmation = new Promise(() => undefined);
  const confirming = held?.confirm();
  await settled();
  clock.advance(1_000);
  expect(await confirming).toBeUndefined();
});

test("the budget bounds the tickets, and a batch is bounded", async () => {
  const { state, pool, server, read } = await setUp(new Retention(10 * 1024));
  for (let count = 0; count < 50; count += 1) await read();
  expect(state.heldCount).toBe(10);
  const request = Array.from({ length: 1_025 }, (_, at) => at);
  expect(await pool.call(server, { method: confirmTickets, request }).catch(String)).toContain(
    "at most 1024",
  );
});

test("a server without tickets returns a plain reply", async () => {
  expect(await (await setUp(undefined)).read()).toBeUndefined();
});
