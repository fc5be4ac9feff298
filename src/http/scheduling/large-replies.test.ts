import { expect, test } from "bun:test";
import { utf8ByteString } from "../../lib/bytes/byte-string.ts";
import { settled } from "../../lib/testing/manual-clock.ts";
import { kvSet } from "../../state/kv/kv.ts";
import { DirEntry } from "../../wire/kv/structs.ts";
import { authorizerOf, clientOf, type Answer } from "../testing/in-process.ts";
import { HttpWorld } from "../testing/world.ts";

function worldWith(count: number, valueBytes: number): HttpWorld {
  const world = new HttpWorld();
  const Value = new Uint8Array(valueBytes);
  for (let at = 0; at < count; at += 1)
    kvSet(world.store, 1, DirEntry.make({ Key: utf8ByteString(`t/${at}`), Value }));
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
