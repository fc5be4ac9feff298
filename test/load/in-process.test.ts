/** Follows requests through a server's routes and endpoints, on a manual clock. */
import { expect, test } from "bun:test";
import { HttpWorld } from "../../src/http/testing/world.ts";
import { utf8ByteString } from "../../src/lib/bytes/byte-string.ts";
import { silentLog } from "../../src/lib/log.ts";
import { kvSet } from "../../src/state/kv/kv.ts";
import { DirEntry } from "../../src/wire/kv/structs.ts";
import { operatorLoad } from "../../src/wire/load/methods.ts";
import { traceRemote } from "../../src/wire/load/traced-calls.ts";
import { kvsApply } from "../../src/wire/rpc/methods.ts";

test("a slow reader of a long list shows as sending", async () => {
  const { store, clock, send } = new HttpWorld();
  const { load } = clock.slicer;
  load.configure(silentLog, 500);
  for (let at = 0; at < 5_000; at += 1) kvSet(store, 1, DirEntry.make({ Key: utf8ByteString(`t/${at}`) }));
  store.commit();
  const { text } = await send("GET kv/t/?keys");
  clock.advance(2_000);
  await Array.fromAsync(text);
  expect(load.slow.entries).toMatchObject([{ durationMs: 2_000, phases: { sending: 2_000 } }]);
});

test("a forwarded survey of the load is never slow", () => {
  const { clock } = new HttpWorld();
  const { load } = clock.slicer;
  load.configure(silentLog, 500);
  for (const method of [operatorLoad, kvsApply]) {
    const trace = load.begin({ address: "a", operation: method.name, isClient: false, traceId: "" });
    trace?.endStep();
    void traceRemote(trace, { method, request: { Datacenter: "dc2" } }, Promise.resolve());
    clock.advance(3_000);
    trace?.finish();
  }
  expect(load.slow.entries).toMatchObject([{ operation: "KVS.Apply", longestPhase: "forwarded" }]);
});

test("the busy share follows the thread's recent CPU time", () => {
  const { clock } = new HttpWorld();
  let cpuMs = 0;
  Object.assign(clock, { cpuMs: () => cpuMs });
  const shares = [0, 0, 9_000, 0].map((usedMs) => {
    cpuMs += usedMs;
    clock.advance(10_000);
    return clock.slicer.load.busyShare();
  });
  expect(shares).toEqual([0, 0, 0.9, 0]);
});
