import { expect, test } from "bun:test";
import { ManualClock, settled } from "../../lib/testing/manual-clock.ts";
import { utf8ByteString } from "../../lib/bytes/byte-string.ts";
import { kvSet } from "../../state/kv/kv.ts";
import { DirEntry, KVSRequest } from "../../wire/kv/structs.ts";
import { kvsApply } from "../../wire/rpc/methods.ts";
import { authorizerOf, clientOf } from "../testing/in-process.ts";
import { HttpWorld } from "../testing/world.ts";
import type { HttpRequest } from "../types.ts";
import { RequestJob } from "./request-job.ts";
import { OpenWrites } from "./open-writes.ts";

const keyWrite = () => ({
  writes: new OpenWrites(undefined, () => Infinity),
  scheduling: { kind: "ordered", subject: "kv" } as const,
});

test("unread lists hold their caller's room until they are read or their client leaves", async () => {
  const { store, rpc, clock, send } = new HttpWorld();
  for (let at = 0; at < 5_000; at += 1) kvSet(store, 1, DirEntry.make({ Key: utf8ByteString(`t/${at}`) }));
  store.commit();
  const leaving = new AbortController();
  const noisy = clientOf(rpc, leaving.signal);
  const bodies: unknown[] = [];
  for (let count = 0; count < 40; count += 1) {
    void noisy("GET kv/t/?keys").then(({ text }) => bodies.push(text));
  }
  await clock.pass(10);
  expect(bodies).toHaveLength(31);
  expect((await noisy("GET kv/t/1")).status).toBe(200);

  const read = (body: unknown) => Array.fromAsync(body as AsyncIterable<Uint8Array>);
  await read((await send("GET kv/t/?keys", "", 'key_prefix "" { policy = "list" }')).text);
  for (const body of bodies.slice(0, 9)) await read(body);
  await clock.pass(10);
  expect(bodies).toHaveLength(32);

  leaving.abort();
  await settled();
  expect(clock.slicer.claimCount).toBe(0);
});

test("a transaction that has waited for room reads with the current permissions", async () => {
  const { store, clock, context, send } = new HttpWorld();
  for (let at = 0; at < 4_096; at += 1) kvSet(store, 1, DirEntry.make({ Key: utf8ByteString(`t/${at}`) }));
  store.commit();
  const unread = Array.from({ length: 2 }, () =>
    clock.slicer.startJob("10.1.2.3", authorizerOf("").accessor),
  );
  for (const job of unread) {
    job.startRead(new AbortController());
    await job.reserve();
  }
  const reading = send("PUT txn", JSON.stringify([{ KV: { Verb: "get-tree", Key: "t/" } }]));
  await settled();
  expect(clock.slicer.claimCount).toBe(3);

  // The changed rules are not compiled yet.
  Object.assign(context.access!, {
    authorizerNow: () => undefined,
    authorizer: async () => authorizerOf('key "t/1" { policy = "read" }'),
  });
  for (const job of unread) job[Symbol.dispose]();
  expect((await reading).text.slice(0, 200)).toContain("Permission denied");
});

test("writes overtake another caller's backlog before the log", async () => {
  const { rpc, clock, context } = new HttpWorld();
  await settled();
  const disk = Promise.withResolvers<void>();
  const propose = context.consensus.propose.bind(context.consensus);
  const proposedKb: number[] = [];
  context.consensus.propose = (command) => {
    proposedKb.push(Math.floor(command.length / 1_000));
    return disk.promise.then(() => propose(command));
  };
  const write = (address: string, kb: number) => {
    const DirEnt = DirEntry.make({ Key: utf8ByteString(`k${kb}`), Value: new Uint8Array(kb * 1_000) });
    return rpc.call(
      { ...kvsApply, job: clock.slicer.startJob(address) },
      KVSRequest.make({ Op: "set", DirEnt }),
    );
  };
  const writes = [
    ...Array.from({ length: 6 }, () => write("noisy", 400)),
    write("quiet", 100),
    write("noisy", 1),
  ];
  await settled();
  expect(proposedKb).toEqual([400, 400, 100, 1]);
  disk.resolve();
  expect(await Promise.all(writes)).toEqual(Array(8).fill(true));
  expect(clock.slicer.claimCount).toBe(0);
});

test("stalled uploads block neither other uploads nor replies", () => {
  const { slicer } = new ManualClock();
  let readCount = 0;
  for (let at = 0; at < 800; at += 1) {
    const job = new RequestJob(
      slicer,
      {
        method: "PUT",
        path: "/v1/kv/k",
        search: "",
        remoteAddress: `192.0.2.${at % 8}`,
        signal: new AbortController().signal,
        header: (name) => (name === "content-length" ? "500001" : undefined),
        body: (_, onProgress) => {
          readCount += 1;
          onProgress?.(500_000);
          return new Promise(() => undefined);
        },
      },
      keyWrite(),
    );
    void job.readBody(Infinity, undefined);
  }
  expect([readCount, slicer.budgets().transfers.heldBytes]).toEqual([800, 800 * 500_000]);
  const job = slicer.startJob("192.0.2.1");
  job.startRead({ signal: undefined });
  expect(job.reserve()).toBeUndefined();
});

test("an upload that arrives in one piece counts in full", async () => {
  const { slicer } = new ManualClock();
  const request: HttpRequest = {
    method: "PUT",
    path: "/v1/kv/k",
    search: "",
    remoteAddress: "",
    signal: new AbortController().signal,
    header: (name) => (name === "content-length" ? "300000" : undefined),
    body: async () => new Uint8Array(300_000),
  };
  await new RequestJob(slicer, request, keyWrite()).readBody(Infinity, undefined);
  expect(slicer.budgets().transfers.heldBytes).toBe(300_000);
});
