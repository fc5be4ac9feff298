import { expect, test } from "bun:test";
import { getEventListeners } from "node:events";
import { noMetrics, type Metrics } from "../../lib/metrics.ts";
import { serverEndpoints } from "../../server/server-endpoints.ts";
import { Server } from "../../server/server.ts";
import { MeteredService } from "../../server/telemetry/metered-service.ts";
import type { Dependency } from "../../wire/rpc/dependency.ts";
import { RpcTimeoutError } from "../../wire/rpc/error-text.ts";
import type { Rpc } from "../../wire/rpc/method.ts";
import { releasingApp } from "../releasing-app.ts";
import { serverRoutes } from "../server-routes.ts";
import { CoordinationWorld } from "../testing/coordination-world.ts";
import { authorizerOf } from "../testing/in-process.ts";
import type { HttpBody } from "../types.ts";
import { testApp } from "../testing/app.ts";

async function textOf(body: HttpBody): Promise<string> {
  const parts = typeof body === "string" || body instanceof Uint8Array ? [body] : await Array.fromAsync(body);
  return parts.map((part) => Buffer.from(part).toString()).join("");
}

/** Confirms asynchronously, as on a client agent, which must ask a server. */
function asRemote(dependency: Dependency): Dependency {
  return {
    confirm: () => Promise.resolve(dependency.confirm()),
    [Symbol.dispose]: () => dependency[Symbol.dispose](),
  };
}

async function open(given?: CoordinationWorld) {
  const world = given ?? (await CoordinationWorld.open());
  const { clock } = world;
  await world.text("PUT kv/k", "old");
  const index = world.context.consensus.status().lastIndex;
  const seen = {
    calls: 0,
    address: "",
    replyBytes: 0,
    gauge: 0,
    timesMs: [] as number[],
    texts: [] as string[],
    link: Promise.resolve(),
    isRemote: false,
  };
  const metrics: Metrics = {
    ...noMetrics,
    gauge: (_, value) => void (seen.gauge = value),
    timer: (_, ms) => void seen.timesMs.push(ms),
  };
  const server = new Server(world.context, serverEndpoints());
  const service = new MeteredService(server, { clock, metrics, datacenter: "dc1", isLeader: () => true });
  const rpc: Rpc = {
    retain: async (method, request, signal) => {
      const { reply, dependency } = await service.retain(method, request, signal);
      return { reply, dependency: dependency && seen.isRemote ? asRemote(dependency) : dependency };
    },
    call: async (method, request, signal) => {
      seen.calls += 1;
      const reply = await service.call(method, request, signal);
      await seen.link;
      await method.job?.reserve(seen.replyBytes);
      seen.calls -= 1;
      return reply;
    },
  };
  const limits = { kvValueBytesMax: 1, txnBytesMax: 1 };
  const app = testApp({
    routes: serverRoutes,
    context: { rpc, metrics, ...limits },
    clock,
    sharedQueryTimes: () => world.context.settings,
  });
  const releasing = releasingApp(app, clock);
  const send = async (query: string, { signal }: AbortController, token?: string): Promise<void> => {
    const { body } = await releasing.app({
      method: "GET",
      path: "/v1/kv/k",
      search: `${query}&index=${index}`,
      header: (name) => (name === "x-consul-token" ? token : undefined),
      body: () => Promise.resolve(new Uint8Array()),
      signal,
      remoteAddress: seen.address,
    });
    seen.texts.push(await textOf(body));
  };
  const park = async (count: number, query = "raw", token?: string): Promise<AbortController[]> => {
    const callers = Array.from({ length: count }, () => new AbortController());
    for (const caller of callers) void send(query, caller, token);
    await clock.pass(0);
    return callers;
  };
  const write = (value: string) => world.text("PUT kv/k", value).then(() => clock.pass(0));
  await clock.pass(5_000);
  return { clock, seen, park, write, server, releasing };
}

const times = <T>(count: number, value: T): T[] => Array.from({ length: count }, () => value);

test("equal queries share an RPC, and each is measured", async () => {
  const { clock, seen, park, write } = await open();
  const callers = await park(50);
  await clock.pass(30);
  await park(50);
  await clock.pass(10);
  expect(seen).toMatchObject({ calls: 3, gauge: 100, texts: [] });
  await write("new");
  expect(seen).toMatchObject({ calls: 0, gauge: 0, texts: times(100, "new") });
  expect(seen.timesMs.toSorted((a, b) => a - b)).toEqual([...times(50, 10), ...times(50, 40)]);
  expect(callers.flatMap(({ signal }) => getEventListeners(signal, "abort"))).toEqual([]);
});

test("the timeout of a shared RPC fails only the queries whose wait is over", async () => {
  const { clock, seen, park, write } = await open();
  await park(5);
  await clock.pass(200_000);
  await park(4);

  const frozen = Promise.withResolvers<void>();
  seen.link = frozen.promise;
  await clock.pass(130_000);
  seen.link = Promise.resolve();
  frozen.reject(new RpcTimeoutError("i/o deadline reached"));
  await clock.pass(0);

  await write("new");
  expect(seen.texts).toEqual([...times(5, "i/o deadline reached"), ...times(4, "new")]);
});

test("consistent queries and other tokens do not join", async () => {
  const { seen, park } = await open();
  await park(5);
  await park(5, "consistent");
  await park(1, "raw", 'key "k" { policy = "read" }');
  expect(seen.calls).toBe(3 + 5 + 1);
});

test.each([
  ["raw&wait=10s", 10_000],
  ["raw", 300_000],
])("each query of ?%s has its own deadline", async (query, waitMs) => {
  const { clock, seen, park } = await open();
  for (let wave = 0; wave < 3; wave += 1) await park(4, query).then(() => clock.pass(1_000));
  await clock.pass(waitMs);
  expect(seen).toMatchObject({ calls: 0, texts: times(12, "old"), timesMs: times(12, waitMs) });
});

test("the RPC survives its first caller and ends with its last", async () => {
  const { clock, seen, park } = await open();
  const callers = await park(6);
  for (const caller of callers.slice(0, 4)) caller.abort();
  await clock.pass(0);
  expect(seen).toMatchObject({ calls: 1, gauge: 2, texts: times(4, "old") });
  for (const caller of callers) caller.abort();
  await clock.pass(0);
  expect(seen).toMatchObject({ calls: 0, gauge: 0, texts: times(6, "old") });
});

test("a first caller without room does not hold up the others", async () => {
  const { clock, seen, park, write } = await open();
  const principal = authorizerOf("").accessor;
  for (let count = 0; count < 2; count += 1) {
    const unread = clock.slicer.startJob("10.0.0.1", principal);
    unread.startRead(new AbortController());
    await unread.reserve();
  }
  seen.replyBytes = 1_000_000;
  seen.address = "10.0.0.1";
  await park(3);
  seen.address = "10.0.0.2";
  await park(5);
  await write("new");
  expect(seen).toMatchObject({ calls: 2, texts: times(6, "new") });
});

test.each(["server", "client agent"])(
  "a query at a %s does not get a reply that was on its way before the last write",
  async (kind) => {
    const { clock, seen, park, write } = await open();
    seen.isRemote = kind === "client agent";
    const link = Promise.withResolvers<void>();
    seen.link = link.promise;
    await park(5);
    await write("first");
    await write("second");
    await park(2);
    link.resolve();
    await clock.pass(0);
    expect(seen.texts.toSorted()).toEqual([...times(5, "first"), ...times(2, "second")]);
  },
);

test.each(["server", "agent"])("a stopping %s answers all", async (kind) => {
  const { clock, seen, park, server, releasing } = await open();
  await park(6);
  if (kind === "server") server.releaseQueries();
  else await releasing.release();
  await clock.pass(0);
  expect(seen.texts).toEqual(times(6, "old"));
});

test("each caller gets a whole stream", async () => {
  const world = await CoordinationWorld.open();
  for (let batch = 0; batch < 100; batch += 1) {
    await world.text(
      "PUT txn",
      times(50, 0).map((_, at) => ({ KV: { Verb: "set", Key: `k/${batch}/${at}` } })),
    );
  }
  const { clock, seen, park, write } = await open(world);
  await park(6, "recurse");
  expect(seen.calls).toBe(3);
  await write("new");
  expect(seen.texts.map((text) => (JSON.parse(text) as unknown[]).length)).toEqual(times(6, 5_001));
  expect(clock.slicer.claimCount).toBe(0);
}, 60_000);
