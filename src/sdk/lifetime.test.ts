/** Tests the start and the end of a client, and of the test agents. */
import { afterAll, beforeAll, expect, test } from "bun:test";
import { once } from "node:events";
import { program } from "../../tools/harness/program.ts";
import { ManualClock } from "../lib/testing/manual-clock.ts";
import { rejection } from "../lib/testing/rejection.ts";
import { until } from "../runtime/testing/until.ts";
import { Consul } from "./consul.ts";
import { Lifetime } from "./lifetime.ts";
import { startCluster, type TestAgent, type TestCluster } from "./testing.ts";
import { must } from "../lib/assert.ts";

const slowMs = 180_000;
const closed = "the client is closed";
let cluster: TestCluster;
let agent: TestAgent;

beforeAll(async () => {
  cluster = await startCluster({ program, size: 1 });
  agent = must(cluster.agents[0], "the cluster has a server");
}, slowMs);
afterAll(() => cluster.stop());

test("resources that never end delay closing by the timeout and six seconds", async () => {
  const clock = new ManualClock();
  const lifetime = new Lifetime(clock);
  const events: string[] = [];
  for (const stage of ["cleanup", "work", "intake"] as const) {
    lifetime.add({ stage, stop: () => void events.push(stage) });
  }
  const closing = lifetime.close(2_000);
  for (const ms of [2_000, 1_000, 4_999]) await clock.pass(ms);
  expect([events, lifetime.isClosed]).toEqual([["intake", "work", "cleanup"], false]);
  await clock.pass(1);
  await closing;
  expect(lifetime.isClosed).toBe(true);
});

test("close deregisters, releases, ends watches and waits, and completes writes", async () => {
  const consul = new Consul(agent.address);
  await consul.register({ name: "closing", port: 80 });
  const lock = await consul.lock("closing/lock");
  const watch = consul.kv.watch("closing/none");
  await watch.next();
  const next = watch.next();
  const waits = [consul.lock("closing/lock"), consul.get("/v1/kv/{key}", { key: "a", index: 1e9 })].map(
    rejection,
  );
  const write = consul.kv.put("closing/last", "1");
  await Promise.all([consul.close(), consul[Symbol.asyncDispose]()]);
  expect([lock.signal.aborted, (await next).done, await write]).toEqual([true, true, true]);
  const later = [consul.kv.get("a"), consul.lock("a"), consul.discover("a"), consul.kv.watch("a").next()];
  for (const call of [...waits, ...later.map(rejection)]) expect(await call).toThrow(closed);
  expect(await agent.consul.get("/v1/agent/services")).toEqual({});
  expect(await agent.consul.get("/v1/session/list")).toEqual([]);
});

test("a running handler finishes with a usable client", async () => {
  const consul = new Consul(agent.address);
  await consul.queue("draining").push(1);
  const worker = consul.queue("draining").work(async () => {
    void consul.close();
    await consul.withLock("drained/lock", () => consul.kv.put("drained/result", "done"));
  });
  await worker.done;
  await consul.close();
  expect(await agent.consul.kv.get("drained/result")).toBe("done");
  expect(await agent.consul.queue("draining").status()).toMatchObject({ ready: 0, claimed: 0 });
});

test("a handler that outlasts the timeout returns its item", async () => {
  const consul = new Consul(agent.address);
  await consul.queue("halting").push(1);
  await consul.queue("halting").work(async (_, { signal }) => {
    void consul.close({ timeoutMs: 0 });
    await once(signal, "abort");
    signal.throwIfAborted();
  }).done;
  await consul.close();
  expect(await agent.consul.queue("halting").status()).toMatchObject({ ready: 1, claimed: 0 });
});

test("close never hands over the lock of running code", async () => {
  const consul = new Consul(agent.address);
  expect(await rejection(consul.withLock("stubborn", () => consul.close({ timeoutMs: 0 })))).toThrow(closed);
  expect(await agent.consul.leader("stubborn")).toBeDefined();
});

test("an observer sees a leader come, and resign when its client closes", async () => {
  const candidate = new Consul(agent.address);
  await using observer = new Consul(agent.address);
  const leaders = observer.watchLeader("/office");
  expect(await leaders.next()).toEqual({ done: false, value: undefined });
  for await (const { signal } of candidate.lead("office", { value: "ada" })) {
    expect((await leaders.next()).value).toMatchObject({ value: "ada" });
    void candidate.close();
    if (!signal.aborted) await once(signal, "abort");
    expect((await observer.leader("office"))?.value).toBe("ada");
  }
  expect(await leaders.next()).toEqual({ done: false, value: undefined });
});

test("a wait for the agent ends at its limit, at a denial and on close", async () => {
  const answering = (status: number): Consul =>
    new Consul({ fetch: () => Promise.resolve(new Response("no", { status })) });
  const forever = { waitForAgentMs: Infinity };
  expect(await rejection(answering(403).discover("a", forever))).toThrow("403");
  const consul = answering(503);
  expect(await rejection(consul.discover("a", { waitForAgentMs: 20 }))).toThrow("503");
  const waits = [consul.discover("a", forever), consul.register({ name: "a" }, forever)].map(rejection);
  await consul.close();
  for (const wait of waits) expect(await wait).toThrow(closed);
});

test(
  "a restart keeps a server's data; register and discover wait for a stopped one",
  async () => {
    await using consul = new Consul(agent.address);
    await consul.kv.put("durable", "yes");
    await agent.restart();
    expect(await consul.kv.get("durable")).toBe("yes");
    await cluster.stop();
    let failureCount = 0;
    const options = { waitForAgentMs: Infinity, onError: () => void (failureCount += 1) };
    const starting = Promise.all([
      consul.discover("late", options),
      consul.register({ name: "late", port: 80 }, options),
    ]);
    await until("failed attempts", () => failureCount >= 2);
    await agent.restart();
    const [late] = await starting;
    expect([(await late.wait()).port, await consul.kv.get("durable")]).toEqual([80, undefined]);
  },
  slowMs,
);
