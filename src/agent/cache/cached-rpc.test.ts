import { expect, test } from "bun:test";
import { rejection } from "../../lib/testing/rejection.ts";
import { preparedQueryCache } from "../../wire/rpc/cache-types.ts";
import { PermissionDeniedError, RpcError } from "../../wire/rpc/method.ts";
import { healthServiceNodes } from "../../wire/rpc/methods.ts";
import { defaultCacheRate } from "./cache.ts";
import { CachedRpc, type CacheUse } from "./cached-rpc.ts";
import { settled, World } from "./testing/world.ts";

const stale = { ...healthServiceNodes.request.zero, AllowStale: true };

function open(use: Partial<CacheUse> = {}, rate = defaultCacheRate) {
  const world = new World(rate);
  return { world, rpc: new CachedRpc(world, () => ({ useCache: true, cacheMaxAgeMs: undefined, ...use })) };
}

/** Starts a read that needs the leader, and fills the cache from a follower. */
async function readFromLeader() {
  const { world, rpc } = open();
  const reading = rpc.call(healthServiceNodes, { ...stale, AllowStale: false });
  await world.answer({ Index: 5, LastContact: 9e9, Nodes: [{}] });
  return { world, reading, leader: world.calls.find(({ request }) => !request.AllowStale)! };
}

test("serves a name from the cache until it changes", async () => {
  const { world, rpc } = open();
  const first = rpc.retain(healthServiceNodes, stale);
  await world.answer({ Index: 5, Nodes: [{}] });
  const { reply, dependency } = await first;
  for (const AllowStale of [true, false]) {
    expect(await rpc.call(healthServiceNodes, { ...stale, AllowStale })).toBe(reply);
  }
  expect(dependency?.confirm()).toBe(0);
  await world.answer({ Index: 6, Nodes: [{}] });
  expect(dependency?.confirm()).toBeUndefined();
});

test("sends everything to the servers when disabled", () => {
  const { world, rpc } = open({ useCache: false });
  void rpc.retain(healthServiceNodes, stale);
  void rpc.call(healthServiceNodes, stale);
  expect([world.calls.length, world.cache.size]).toEqual([2, 0]);
});

test("fetches again beyond the configured age", async () => {
  const { world, rpc } = open({ cacheMaxAgeMs: 5 });
  const { method } = preparedQueryCache;
  for (const fetches of [1, 1, 2]) {
    void rpc.call(method, { ...method.request.zero, AllowStale: true });
    await world.answer(method.reply.zero);
    expect(world.calls).toHaveLength(fetches);
    world.clock.advance(3);
  }
});

test("the leader's denial is not answered from the cache", async () => {
  const { reading, leader } = await readFromLeader();
  leader.reject(new PermissionDeniedError());
  expect(await rejection(reading)).toThrow(PermissionDeniedError);
});

test.each([
  ["answers", 6],
  ["fails", 5],
  ["is slow", 5],
])("if the leader %s, the reply has index %d", async (event, index) => {
  const { world, reading, leader } = await readFromLeader();
  if (event === "answers") leader.resolve({ Index: 6 });
  else if (event === "fails") leader.reject(new RpcError("No cluster leader"));
  else world.clock.advance(500);
  expect((await reading).Index).toBe(index);
});

test("a prepared query is executed again after a second, and outlasts an outage", async () => {
  const { world, rpc } = open();
  const { request, reply } = preparedQueryCache.method;
  const lookUp = async (respond: () => Promise<void>): Promise<string> => {
    const result = rpc.call(preparedQueryCache.method, { ...request.zero, AllowStale: true });
    await settled();
    await respond();
    world.clock.advance(600);
    return (await result).Service;
  };
  const answer = (Service: string) => () => world.answer({ ...reply.zero, Service });
  expect([await lookUp(answer("a")), await lookUp(answer("b")), await lookUp(answer("c"))]).toEqual([
    "a",
    "a",
    "c",
  ]);
  world.clock.advance(60_000);
  expect([await lookUp(settled), await lookUp(() => world.fail("No cluster leader"))]).toEqual(["c", "c"]);
  expect(await lookUp(answer("d"))).toBe("d");
});

test("lookups of a missing name leave the fetch rate to its changes", async () => {
  const { world, rpc } = open({}, { burst: 2, rate: 0.01 });
  for (const Nodes of [[], [], [], [], [{}]]) {
    const result = rpc.call(healthServiceNodes, { ...stale, ServiceName: "web" });
    await settled();
    await world.answer({ Index: 5, Nodes });
    await world.clock.pass(1_500);
    expect(await result).toMatchObject({ Nodes });
  }
  for (const Index of [6, 7, 8]) await world.answer({ Index, Nodes: [{}] });
  expect(world.calls).toHaveLength(7);
});

test("missing DNS names evict only each other", async () => {
  const { world, rpc } = open();
  const { cache, calls } = world;
  const lookUp = (ServiceName: string, Nodes: readonly object[]): Promise<unknown> => {
    calls.length = 0;
    const result = rpc.call(healthServiceNodes, { ...stale, ServiceName });
    calls[0]?.resolve({ Index: 5, Nodes });
    return result;
  };
  const found = await lookUp("web", [{}]);
  for (let at = 0; at < 1_100; at += 1) await lookUp(`missing${at}`, []);
  expect(cache.size).toBe(1_001);
  expect(await lookUp("web", [])).toBe(found);
});

test("a name outlasts the path to its datacenter by 15 minutes", async () => {
  const { world, rpc } = open();
  const { method } = preparedQueryCache;
  const lookUp = () =>
    rpc.call(method, { ...method.request.zero, AllowStale: true }).then(({ Service }) => Service, String);
  void lookUp();
  await world.answer({ ...method.reply.zero, Service: "web" });
  for (const expected of ["web", "No path to datacenter"]) {
    world.clock.advance(500_000);
    const result = lookUp();
    await settled();
    await world.fail("No path to datacenter");
    // Without a value, the lookup fetches once more.
    await world.clock.pass(1_000);
    await world.fail("No path to datacenter");
    expect(await result).toContain(expected);
  }
});
