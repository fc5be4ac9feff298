import { expect, test } from "bun:test";
import { RpcConnectionError } from "../wire/rpc/error-text.ts";
import { DirEntry } from "../wire/kv/structs.ts";
import { txnRead } from "../wire/rpc/methods.ts";
import { str } from "../wire/schema/scalars.ts";
import { list } from "../wire/schema/collections.ts";
import { struct } from "../wire/schema/struct.ts";
import { utf8ByteString } from "../lib/bytes/byte-string.ts";
import { Retention } from "../lib/retention/retention.ts";
import { rejection } from "../lib/testing/rejection.ts";
import { kvsApplyBatch } from "../wire/txn/methods.ts";
import {
  KVBatchOp,
  KVBatchRequest,
  TxnReadRequest,
  TxnReadResponse,
  TxnResult,
} from "../wire/txn/structs.ts";
import { startTestRpcServer, testMethod } from "./testing/kit.ts";

const Ops = Array.from({ length: 2_000 }, (_, at) =>
  KVBatchOp.make({ Verb: "set", Key: utf8ByteString(`k${at}`), Value: new Uint8Array(300).fill(at) }),
);
const large = { method: kvsApplyBatch, request: KVBatchRequest.make({ Ops, Token: "after the list" }) };

async function start() {
  const received: KVBatchRequest[] = [];
  const handler = testMethod(kvsApplyBatch, (request) =>
    Promise.resolve({ Index: received.push(request), Errors: null }),
  );
  return { received, ...(await startTestRpcServer({ methods: [handler], retention: new Retention() })) };
}

test("a large request arrives whole, and its stream serves the next one", async () => {
  const { pool, server, received } = await start();
  expect(await pool.call(server, large)).toMatchObject({ Index: 1 });
  expect(await pool.call(server, large)).toMatchObject({ Index: 2 });
  expect(received).toEqual([large.request, large.request]);
});

test("a large request that cannot be decoded or encoded fails alone", async () => {
  const { pool, server, received } = await start();
  const withLastOp = (op: object) => ({ ...large.request, Ops: [...Ops, op as KVBatchOp] });
  const Garbled = struct("KVBatchRequest", { Ops: list(struct("Op", { Verb: list(str), Key: str })) });
  const garbled = { Ops: Ops.map(() => ({ Verb: ["set"], Key: "k".repeat(300) })) };
  const method = { ...kvsApplyBatch, request: Garbled, encodedBytesMax: () => 1_000_000 };
  expect(await rejection(pool.call(server, { method, request: garbled }))).toThrow("msgpack");
  expect(await rejection(pool.call(server, { ...large, request: withLastOp({ Key: "k" }) }))).toThrow(
    TypeError,
  );
  await pool.call(server, large);
  expect(received).toEqual([large.request]);
});

test("a long reply to a transaction arrives whole, or fails like a short one", async () => {
  const Results = Ops.map(({ Key, Value }) => TxnResult.make({ KV: DirEntry.make({ Key, Value }) }));
  const reply = TxnReadResponse.make({ Results, Index: 7 });
  const { pool, server } = await startTestRpcServer({
    methods: [testMethod(txnRead, () => Promise.resolve(reply))],
  });
  const request = TxnReadRequest.make({});
  expect(await pool.call(server, { method: txnRead, request })).toEqual(reply);
  const method = { ...txnRead, reply: struct("TxnReadResponse", { Results: list(str) }) };
  expect(await rejection(pool.call(server, { method, request }))).toThrow(RpcConnectionError);
});
