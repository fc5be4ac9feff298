import { expect, test } from "bun:test";
import { Retention } from "../../lib/retention/retention.ts";
import { DirEntry } from "../../wire/kv/structs.ts";
import type { RpcMethod } from "../../wire/rpc/method.ts";
import { txnApply, txnRead } from "../../wire/rpc/methods.ts";
import { TxnKVOp, TxnOp, TxnResult } from "../../wire/txn/structs.ts";
import { startTestRpcServer, testMethod } from "../testing/kit.ts";

const Ops = [TxnOp.make({ KV: TxnKVOp.make({ Verb: "get-tree" }) })];
const row = TxnResult.make({ KV: DirEntry.make({ Value: new Uint8Array(300_000) }) });
const Results = Array.from({ length: 20 }, () => row);

test.each([
  ["read", 15_000, txnRead],
  ["write", 300_000, txnApply],
])("the unread results of a %s keep their memory for %d ms, and still arrive", async (_, heldMs, given) => {
  const method = given as RpcMethod<object, object>;
  const { pool, server, clock } = await startTestRpcServer({
    methods: [testMethod(method, () => Promise.resolve({ ...given.reply.zero, Results }))],
    retention: new Retention(),
  });
  const job = clock.slicer.startJob("");
  const room = Promise.withResolvers<void>();
  job.receive = () => room.promise;
  const replying = pool.call(server, { method: { ...method, job }, request: { ...given.request.zero, Ops } });
  await clock.pass(heldMs - 1);
  expect(clock.slicer.claimCount).toBeGreaterThan(0);
  await clock.pass(1);
  expect(clock.slicer.claimCount).toBe(0);
  room.resolve();
  expect(await replying).toHaveProperty("Results.length", Results.length);
});
