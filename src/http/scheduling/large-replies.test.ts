import { expect, spyOn, test } from "bun:test";
import { RuleAuthorizer } from "../../acl/rules/authorizer.ts";
import { utf8ByteString } from "../../lib/bytes/byte-string.ts";
import { settled } from "../../lib/testing/manual-clock.ts";
import { kvSet } from "../../state/kv/kv.ts";
import { DirEntry } from "../../wire/kv/structs.ts";
import { authorizerOf, clientOf, type Answer } from "../testing/in-process.ts";
import { HttpWorld } from "../testing/world.ts";

function worldWith(count: number, valueBytes: number): HttpWorld {
  const world = new HttpWorld();
  const Value = new Uint8Array(valueBytes);
  for (let at = 0; at < count; at += 1) {
    kvSet(world.store, 1, DirEntry.make({ Key: utf8ByteString(`t/${at}`), Value }));
  }
  world.store.commit();
  return world;
}

function fillShare({ clock }: HttpWorld): Disposable[] {
  return Array.from({ length: 2 }, () => {
    const job = clock.slicer.startJob("10.1.2.3", authorizerOf("").accessor);
    job.startRead({ signal: undefined });
    void job.reserve();
    return job;
  });
}

const partsOf = ({ text }: Answer) => text as unknown as AsyncGenerator<Uint8Array>;
const textOf = async (answer: Answer): Promise<string> =>
  typeof answer.text === "string"
    ? answer.text
    : Buffer.concat(await Array.fromAsync(partsOf(answer))).toString();
const getTree = { KV: { Verb: "get-tree", Key: "t/" } };

test.each([
  [5_000, 300],
  [100, 50_000],
])("a slow reader of %d keys is charged for one part", async (count, bytes) => {
  const { send, clock } = worldWith(count, bytes);
  const parts = partsOf(await send("GET kv/t/?recurse"));
  await parts.next();
  expect(clock.slicer.budgets().transfers.heldBytes).toBeWithin(256_000, 1_000_000);
  await parts.return(undefined);
  expect(clock.slicer.claimCount).toBe(0);
});

test.each(["GET kv/t/?recurse", "GET kv/t/?recurse&limit=2", "GET kv/t/0", "GET kv/t/0?raw", "PUT txn"])(
  "%s waits for room with few large values",
  async (line) => {
    const world = worldWith(3, 300_000);
    const holders = fillShare(world);
    const answering = world.send(line, [getTree]);
    await settled();
    expect(world.clock.slicer.budgets().transfers.waitingCount).toBe(1);
    for (const holder of holders) holder[Symbol.dispose]();
    expect((await textOf(await answering)).length).toBeGreaterThanOrEqual(300_000);
    expect(world.clock.slicer.claimCount).toBe(0);
  },
);

test.each([false, true])(
  "a committed write's large reply waits for room, and is never refused (half-closed: %p)",
  async (isHalfClosed) => {
    const world = worldWith(5, 300_000);
    const holders = fillShare(world);
    const send = clientOf(world.rpc, isHalfClosed ? AbortSignal.abort() : undefined);
    const answering = send("PUT txn", [{ KV: { Verb: "set", Key: "k" } }, getTree]);
    await world.clock.pass(100);
    expect(world.clock.slicer.budgets().transfers.waitingCount).toBe(1);
    expect((await world.send("GET kv/k")).status).toBe(200);
    for (const holder of holders) holder[Symbol.dispose]();
    expect(JSON.parse(await textOf(await answering))).toHaveProperty("Results.length", 6);
    expect(world.clock.slicer.claimCount).toBe(0);
  },
);

test("a write that reads a large tree waits for room before the log, and keeps its order", async () => {
  const world = worldWith(4_096, 1);
  const holders = fillShare(world);
  const writeAndRead = (Key: string, tree: string): Promise<Answer> =>
    world.send("PUT txn", [{ KV: { Verb: "set", Key } }, { KV: { Verb: "get-tree", Key: tree } }]);
  const answering = writeAndRead("k", "t/").then(textOf);
  await world.clock.pass(100);
  const later = world.send("PUT kv/k", "later");
  expect((await writeAndRead("other", "t/99")).status).toBe(200);
  expect((await world.send("GET kv/k")).status).toBe(404);
  for (const holder of holders) holder[Symbol.dispose]();
  await world.clock.pass(100);
  expect(JSON.parse(await answering)).toHaveProperty("Results.length", 4_097);
  await later;
  expect((await world.send("GET kv/k?raw")).text).toBe("later");
  expect(world.clock.slicer.claimCount).toBe(0);
});

test.each(["recurse", "recurse&limit=9"])("the parts of ?%s join to the indented text", async (query) => {
  const { send } = worldWith(9, 100_000);
  const rows: unknown = JSON.parse(await textOf(await send(`GET kv/t/?${query}`)));
  expect(rows).toHaveLength(9);
  expect(await textOf(await send(`GET kv/t/?${query}&pretty`))).toBe(`${JSON.stringify(rows, null, 4)}\n`);
});

const setKey = { KV: { Verb: "set", Key: "k" } };

test("the results of a write wait only for a minute without their client", async () => {
  const world = worldWith(5, 300_000);
  // Stalled holders take a tenth of the share each.
  for (let count = 0; count < 10; count += 1) {
    world.clock.slicer.startJob("10.1.2.3", authorizerOf("").accessor).hold(Infinity);
  }
  for (const signal of [undefined, AbortSignal.abort()]) {
    void clientOf(world.rpc, signal)("PUT txn", [setKey, getTree]);
  }
  await world.clock.pass(59_000);
  expect(world.clock.slicer.budgets().transfers.waitingCount).toBe(2);
  await world.clock.pass(1_000);
  expect(world.clock.slicer.budgets().transfers.waitingCount).toBe(1);
});

test("a committed write holds no proposal's memory while its results wait", async () => {
  const { clock, send } = worldWith(4_000, 1);
  for (let count = 0; count < 2; count += 1) clock.slicer.startJob("10.1.2.3", "accessor").hold(Infinity);
  using slowChecks = spyOn(RuleAuthorizer.prototype, "may");
  slowChecks.mockImplementation(() => {
    clock.spend(0.01);
    return true;
  });
  const large = { KV: { ...setKey.KV, Value: "A".repeat(40_000) } };
  void send("PUT txn", [large, getTree], 'key_prefix "" { policy = "write" }');
  await clock.pass(1_000);
  expect(clock.slicer.budgets()).toMatchObject({
    proposals: { heldBytes: 0 },
    transfers: { waitingCount: 1 },
  });
});

test("a write's wait tells a stranger nothing about a namespace", async () => {
  const { clock, send, store } = worldWith(4_095, 1);
  expect((await send("PUT namespace", { Name: "team" })).status).toBe(200);
  kvSet(store.in("team"), 9, DirEntry.make({ Key: utf8ByteString("secret") }));
  store.commit();
  for (let count = 0; count < 2; count += 1) clock.slicer.startJob("10.1.2.3", "accessor").hold(Infinity);
  const waitingCounts = [];
  for (const [Namespace, Key] of [
    ["team", "s"],
    ["team", "x"],
    ["missing", "y"],
  ]) {
    const ops = [{ KV: { Verb: "set", Key } }, getTree, { KV: { Verb: "get-tree", Key, Namespace } }];
    void send("PUT txn", ops, 'key_prefix "" { policy = "write" }');
    await clock.pass(100);
    waitingCounts.push(clock.slicer.budgets().transfers.waitingCount);
  }
  expect(waitingCounts).toEqual([1, 2, 3]);
});

test("a write with an unknown token is refused without a wait", async () => {
  const { clock, send } = worldWith(4_096, 1);
  for (let count = 0; count < 2; count += 1) clock.slicer.startJob("10.1.2.3", "").hold(Infinity);
  void send("PUT txn", [setKey, getTree], "{");
  await clock.pass(100);
  expect(clock.slicer.budgets().transfers.waitingCount).toBe(0);
});
