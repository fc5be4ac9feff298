import { expect, test } from "bun:test";
import { ManualClock, settled } from "../../lib/testing/manual-clock.ts";
import { utf8ByteString } from "../../lib/bytes/byte-string.ts";
import { kvSet } from "../../state/kv/kv.ts";
import { DirEntry, KVSRequest } from "../../wire/kv/structs.ts";
import { kvsApply } from "../../wire/rpc/methods.ts";
import { plainResponse } from "../respond.ts";
import { clientOf } from "../testing/in-process.ts";
import { HttpWorld } from "../testing/world.ts";
import type { HttpRequest, Route } from "../types.ts";
import { RequestJob } from "./request-job.ts";

test("unread lists hold their caller's room until they are read or their client leaves", async () => {
  const { store, rpc, clock, send } = new HttpWorld();
  for (let at = 0; at < 5_000; at += 1) kvSet(store, 1, DirEntry.make({ Key: utf8ByteString(`t/${at}`) }));
  store.commit();
  const leaving = new AbortController();
  const noisy = clientOf(rpc, leaving.signal);
  const bodies: unknown[] = [];
  for (let count = 0; count < 8; count += 1)
    void noisy("GET kv/t/?keys").then(({ text }) => bodies.push(text));
  await settled();
  expect(bodies).toHaveLength(4);
  expect((await noisy("GET kv/t/1")).status).toBe(200);

  const read = (body: unknown) => Array.fromAsync(body as AsyncIterable<Uint8Array>);
  await read((await send("GET kv/t/?keys", "", 'key_prefix "" { policy = "list" }')).text);
  await read(bodies[0]);
  await settled();
  expect(bodies).toHaveLength(5);

  leaving.abort();
  await settled();
  expect(clock.slicer.claimCount).toBe(0);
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
    const DirEnt = DirEntry.make({ Key: utf8ByteString("k"), Value: new Uint8Array(kb * 1_000) });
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

test("a caller's uploads are read only while they fit its share", async () => {
  const { slicer } = new ManualClock();
  let readCount = 0;
  const request: HttpRequest = {
    method: "PUT",
    path: "/v1/kv/k",
    search: "",
    remoteAddress: "",
    signal: new AbortController().signal,
    header: (name) => (name === "content-length" ? "500000" : undefined),
    body: async (_, onProgress) => {
      readCount += 1;
      onProgress?.(500_000);
      return new Uint8Array();
    },
  };
  const jobs = Array.from({ length: 100 }, () => new RequestJob(slicer, request));
  const reads = jobs.map((job) => job.readBody({ pattern: "/v1/kv/" } as Route, Infinity, undefined));
  await settled();
  expect(readCount).toBe(65);
  await Promise.all(jobs.map((job, at) => reads[at]!.then(() => job.finish(plainResponse(200, "")))));
  expect([readCount, slicer.claimCount]).toEqual([100, 0]);
});
