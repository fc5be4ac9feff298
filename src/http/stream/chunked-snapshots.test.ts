/** Snapshots of several chunks, from the server's endpoints to the subscriber's events. */
import { expect, test } from "bun:test";
import { allowAll, type Authorizer } from "../../acl/authorizer.ts";
import { mayOnly } from "../../acl/testing/kit.ts";
import { streamProgressTimeoutMs } from "../../domain/watches/stream-limits.ts";
import { stateMachine } from "../../fsm/state-machine.ts";
import { must } from "../../lib/assert.ts";
import { completeWork } from "../../lib/async/sliced-work.ts";
import { utf8ByteString } from "../../lib/bytes/byte-string.ts";
import { Scheduler } from "../../lib/scheduling/scheduler.ts";
import { ManualClock, settled } from "../../lib/testing/manual-clock.ts";
import { kvEndpoints } from "../../server/kv/kv.ts";
import { Server } from "../../server/server.ts";
import { streamEndpoints } from "../../server/stream/stream.ts";
import { InstantConsensus, testContext } from "../../server/testing/kit.ts";
import { purgeHistory } from "../../state/kv/history.ts";
import { StateStore } from "../../state/store/store.ts";
import { DirEntry, KVSRequest } from "../../wire/kv/structs.ts";
import { RateExceededError } from "../../wire/rpc/error-text.ts";
import { RpcError, type RpcMethod } from "../../wire/rpc/method.ts";
import { kvsApply } from "../../wire/rpc/methods.ts";
import { streamSnapshot } from "../../wire/rpc/stream-methods.ts";
import { StreamChunkRequest, StreamRequest, type StreamChunk } from "../../wire/structs/stream.ts";
import { Renderings } from "../rendering.ts";
import { parsePosition } from "./stream-position.ts";
import { readStream } from "./stream-source.ts";
import { StreamSubscriber } from "./stream-subscriber.ts";

type Parts = AsyncGenerator<string | Uint8Array>;

const base = { Datacenter: "dc1", Topics: [utf8ByteString("kv:")] };

class World {
  readonly clock = new ManualClock();
  /** A caller's share holds two states. */
  readonly scheduler = new Scheduler(this.clock, { memoryLimitBytes: 2 ** 24, stepsMax: Infinity });
  readonly store = new StateStore();
  readonly consensus = new InstantConsensus(stateMachine(this.store));
  readonly context = {
    ...testContext(this.store, this.consensus),
    clock: this.clock,
    uuid: () => String((this.#lastId += 1)),
  };
  readonly server = new Server(this.context, kvEndpoints);
  readonly calls: string[] = [];
  /** Each fails one call. */
  readonly failures: Error[] = [];
  endpoints = streamEndpoints();
  authorizer: Authorizer = allowAll;
  secret = "one";
  namespace = "";
  #lastId = 0;

  /** Two values fill a chunk. */
  async put(key: string, byte = 0): Promise<void> {
    const DirEnt = DirEntry.make({ Key: utf8ByteString(key), Value: new Uint8Array(50_000).fill(byte) });
    await this.server.call(kvsApply, KVSRequest.make({ Datacenter: "dc1", Op: "set", DirEnt }));
  }

  async call<Q, R>({ name }: RpcMethod<Q, R>, request: Q): Promise<R> {
    this.calls.push(name);
    const failure = this.failures.shift();
    if (failure !== undefined) throw failure;
    const { authorizer, secret } = this;
    const scope = this.store.in(this.namespace);
    const caller = { authorizer, secret, scope, signal: undefined, job: this.scheduler.startJob("") };
    const endpoint = must(
      this.endpoints.find(({ method }) => method.name === name),
      "the method exists",
    );
    return (await endpoint.handle(this.context, request as never, caller)) as R;
  }

  chunk(Transfer = "", Chunk = 0): Promise<StreamChunk> {
    return this.call(streamSnapshot, StreamChunkRequest.make({ ...base, Transfer, Chunk }));
  }

  async subscribe({ isSupported = true, datacenter = "dc1", from = "" } = {}): Promise<Parts> {
    const deps = { clock: this.clock, signal: new AbortController().signal };
    const context = { rpc: this, datacenter, serversSupport: () => isSupported };
    const subscriber = new StreamSubscriber({
      ...deps,
      renderings: new Renderings(this.store.retention),
      slicer: this.scheduler,
      read: (options) => readStream({ ...deps, context }, StreamRequest.make({ ...base, ...options })),
      events: undefined,
      start: parsePosition(from),
      changesOnly: false,
    });
    await subscriber.begin();
    return subscriber.parts();
  }
}

async function filled(): Promise<World> {
  const world = new World();
  await world.consensus.barrier();
  for (const key of "abcde") await world.put(key);
  return world;
}

async function textUntil(parts: Parts, event = "snapshot-end"): Promise<string> {
  let text = "";
  while (!text.includes(`event: ${event}`)) {
    const step = await parts.next();
    if (step.done === true) break;
    text += typeof step.value === "string" ? step.value : new TextDecoder().decode(step.value);
  }
  return text;
}

/** Abbreviates a row to its key and index. */
async function eventsUntil(parts: Parts, last?: string): Promise<string> {
  const found = (await textUntil(parts, last)).matchAll(
    /^event: (?:snapshot-)?(.*)\n(?:id: .*\n)?data: (.*)/gmu,
  );
  const names = [...found].map(([, event = "", data = ""]) => {
    const {
      key = event,
      index = "",
      reset,
    } = JSON.parse(data) as { key?: string; index?: number; reset?: boolean };
    return event === "begin" && reset === true ? "reset" : `${key}${index}`;
  });
  return names.join(" ");
}

test.each([
  { from: "", reads: [] },
  { from: "2~abc", reads: ["Stream.Read"] },
])("from the position '$from', chunks give the same text as a single reply", async ({ from, reads }) => {
  const world = await filled();
  const chunked = await textUntil(await world.subscribe({ from }));
  expect(world.calls.splice(0)).toEqual([...reads, "Stream.Snapshot", "Stream.Snapshot", "Stream.Snapshot"]);
  expect(world.scheduler.claimCount).toBe(0);
  for (const single of [{ isSupported: false }, { datacenter: "dc2" }]) {
    expect(await textUntil(await world.subscribe({ from, ...single }))).toBe(chunked);
    expect(world.calls.splice(0)).toEqual(["Stream.Read"]);
  }
});

test("a server without the method sends a single reply", async () => {
  const world = await filled();
  world.failures.push(new RpcError("rpc: can't find method Stream.Snapshot"));
  expect(await eventsUntil(await world.subscribe())).toBe("begin5 a1 b2 c3 d4 e5 end5");
});

test("a write during a snapshot follows it as a change", async () => {
  const world = await filled();
  const parts = await world.subscribe();
  await world.put("e", 1);
  expect(await eventsUntil(parts)).toBe("begin5 a1 b2 c3 d4 e5 end5");
  expect(await eventsUntil(parts, "put")).toBe("e6");
});

const interruptions: Record<string, (world: World) => unknown> = {
  "another server": (world) => (world.endpoints = streamEndpoints()),
  "a rotated token": (world) => (world.secret = "two"),
  "the deadline": ({ clock }) => clock.advance(streamProgressTimeoutMs),
  "a restore": async ({ consensus }) => consensus.restore((await consensus.snapshot()).state),
  "a purge": ({ store }) => {
    completeWork(purgeHistory(store, 6, { matches: () => true, skipsCompaction: true }));
    store.commit();
  },
};

test.each(Object.keys(interruptions))("%s turns the rest of a snapshot into a reset", async (name) => {
  const world = await filled();
  const parts = await world.subscribe();
  await world.put("c", 1);
  await interruptions[name]?.(world);
  expect(await eventsUntil(parts)).toBe("begin5 a1 b2 reset a1 b2 c6 d4 e5 end6");
});

test("changed permissions apply from the next chunk", async () => {
  const world = await filled();
  const [narrowed, denied] = [await world.subscribe(), await world.subscribe()];
  world.authorizer = { ...mayOnly((_, name) => name !== "a" && name !== "d"), revision: "2" };
  expect(await eventsUntil(narrowed)).toBe("begin5 a1 b2 reset b2 c3 e5 end5");
  world.authorizer = mayOnly(() => false);
  expect(await eventsUntil(denied)).toBe("begin5 a1 b2 error");
});

test("a subscriber that misses every deadline gets an error, and a position that leads to a reset", async () => {
  const world = await filled();
  let last: unknown;
  for await (const part of await world.subscribe()) {
    last = part;
    world.clock.advance(streamProgressTimeoutMs);
  }
  expect(last).toMatch(/^event: error\nid: 0~\w+\n.*interrupted too often/u);
  expect(world.scheduler.claimCount).toBe(0);
});

test("a snapshot waits out a rate limit", async () => {
  const world = await filled();
  const parts = await world.subscribe();
  world.failures.push(new RateExceededError());
  const events = eventsUntil(parts);
  await settled();
  await world.clock.pass(1000);
  expect(await events).toBe("begin5 a1 b2 c3 d4 e5 end5");
});

test("another token can neither use nor end a transfer", async () => {
  const world = await filled();
  const { Transfer } = await world.chunk();
  world.secret = "two";
  expect(await world.chunk(Transfer, 1)).toMatchObject({ IsLost: true, Events: [] });
  world.secret = "one";
  expect((await world.chunk(Transfer, 1)).Events).toHaveLength(2);
});

test("progress renews the deadline, and a retry does not", async () => {
  const world = await filled();
  const { Transfer } = await world.chunk();
  world.clock.advance(streamProgressTimeoutMs - 1);
  const second = await world.chunk(Transfer, 1);
  world.clock.advance(streamProgressTimeoutMs - 1);
  expect([await world.chunk(Transfer, 1), world.scheduler.claimCount]).toEqual([second, 1]);
  world.clock.advance(1);
  expect(world.scheduler.claimCount).toBe(0);
});

test("subscribers wait for room until another has gone, and then share one state", async () => {
  const world = await filled();
  const leaving = await world.subscribe();
  await world.put("e", 1);
  await world.subscribe();
  const served: number[] = [];
  const waiting = [];
  for (let at = 2; at < 12; at += 1) {
    await world.put("e", at);
    waiting.push(world.chunk().then(({ Index }) => served.push(Index)));
    await settled();
  }
  expect(served).toEqual([]);
  await leaving.next();
  await leaving.return(undefined);
  await Promise.all(waiting);
  expect([new Set(served), world.scheduler.claimCount]).toEqual([new Set([16]), 2]);
});

test("a request in another namespace neither continues nor ends a transfer", async () => {
  const world = await filled();
  const { Transfer } = await world.chunk();
  world.namespace = "other";
  expect((await world.chunk(Transfer, 1)).IsLost).toBe(true);
  world.namespace = "";
  expect((await world.chunk(Transfer, 1)).IsLost).toBe(false);
});
