import { expect, test } from "bun:test";
import { batchBodyBytesMax } from "../../domain/kv-limits.ts";
import { utf8ByteString } from "../../lib/bytes/byte-string.ts";
import { silentLog } from "../../lib/log.ts";
import { noMetrics } from "../../lib/metrics.ts";
import { settled } from "../../lib/testing/manual-clock.ts";
import { kvsApplyBatch } from "../../wire/txn/methods.ts";
import { KVBatchOp, KVBatchRequest } from "../../wire/txn/structs.ts";
import { createApp } from "../app.ts";
import { HttpWorld } from "../testing/world.ts";
import { createKvBatchRoutes } from "./kv-batch-routes.ts";

const lines = (...ops: readonly object[]): string => ops.map((op) => `${JSON.stringify(op)}\n`).join("");
const set = (Key: string): object => ({ Verb: "set", Key, Value: "eA==" });
const many = (count: number): readonly object[] => Array.from({ length: count }, (_, at) => set(`a/${at}`));

test("applies all operations at one index, or none", async () => {
  const { send } = new HttpWorld();
  const stale = await send("PUT kv-batch", lines(...many(600), { Verb: "cas", Key: "b", Index: 7 }));
  expect([stale.status, JSON.parse(stale.text)]).toMatchObject([
    409,
    { Index: 0, Errors: [{ OpIndex: 600 }] },
  ]);
  expect((await send("GET kv/?keys")).text).toBe("[]");
  const { text } = await send("PUT kv-batch", `\ufeff${lines(...many(600)).replaceAll("\n", "\r\n")}\r\n`);
  const entries = JSON.parse((await send("GET kv/?recurse")).text) as { ModifyIndex: number }[];
  const { Index } = JSON.parse(text) as { Index: number };
  expect(entries.map(({ ModifyIndex }) => ModifyIndex)).toEqual(Array.from({ length: 600 }, () => Index));
});

test("checks the permission of each key, and reports a bounded number of errors", async () => {
  const { send } = new HttpWorld();
  const token = 'key_prefix "a/" { policy = "write" }';
  const denied = Array.from({ length: 200 }, (_, at) => set(`b/${at}`));
  const { status, text } = await send("PUT kv-batch", lines(...many(600), ...denied), token);
  const { Errors } = JSON.parse(text) as { Errors: { OpIndex: number; What: string }[] };
  expect([status, Errors.length, Errors[0]]).toEqual([
    409,
    100,
    { OpIndex: 600, What: expect.stringContaining("Permission denied") as string },
  ]);
  expect((await send("GET kv/?keys")).text).toBe("[]");
});

test("keeps a batch over the quota out of the log, and counts its deletions", async () => {
  const { send, context } = new HttpWorld();
  await send("PUT namespace", { Name: "small", Quota: { Keys: 2 } });
  expect((await send("PUT kv-batch?ns=small", lines(...many(2)))).status).toBe(200);
  const { lastIndex } = context.consensus.status();
  expect(await send("PUT kv-batch?ns=small", lines(set("c")))).toMatchObject({
    status: 413,
    text: expect.stringContaining("this write needs 3") as string,
  });
  expect(context.consensus.status().lastIndex).toBe(lastIndex);
  expect((await send("PUT kv-batch?ns=small", lines(set("c"), { Verb: "delete", Key: "a/0" }))).status).toBe(
    200,
  );
  expect((await send("GET kv/?keys")).text).toBe("[]");
});

test.each([
  [400, "Failed to parse line 2", `${lines(set("a"))}{"Verb":\n`],
  [400, "Failed to parse line 1", `${JSON.stringify(set("a"))} ${JSON.stringify(set("b"))}`],
  [400, 'unknown field "TTL"', lines({ ...set("a"), TTL: "1s" })],
  [400, 'the verb "delete-tree" is not one of', lines({ Verb: "delete-tree", Key: "a" })],
  [400, "has two operations", lines(set("a"), set("a"))],
  [400, "must have an operation that writes", lines({ Verb: "check-not-exists", Key: "a" })],
  [413, 'Value for key "a" is too large', lines({ ...set("a"), Value: "A".repeat(700_000) })],
  [413, "Value for key in line 1 is too large", lines({ ...set("a"), Value: "A".repeat(800_000) })],
  [413, "at most 25000 operations", "\n".repeat(25_001)],
])("responds with %d and %s", async (status, message, body) => {
  expect(await new HttpWorld().send("PUT kv-batch", body)).toMatchObject({
    status,
    text: expect.stringContaining(message) as string,
  });
});

test("reads no body without a permission to write, only as many bytes as two batches have, and none for ever", async () => {
  const { rpc, clock } = new HttpWorld();
  const context = { rpc, clock, datacenter: "dc1", nodeName: "n", log: silentLog, metrics: noMetrics };
  const app = createApp({
    routes: createKvBatchRoutes(),
    context: { ...context, kvValueBytesMax: 1024, txnBytesMax: 1024 },
    blockedEndpoints: [],
    responseHeaders: {},
    unprintableCharFilter: true,
  });
  let readCount = 0;
  const upload = async (token: string, sent: number | string): Promise<number> => {
    const response = await app({
      method: "PUT",
      path: "/v1/kv-batch",
      search: "",
      header: (name) => (name.toLowerCase() === "x-consul-token" ? token : undefined),
      body: (_bytesMax, onProgress) => {
        readCount += 1;
        if (typeof sent === "string") return Promise.resolve(new TextEncoder().encode(sent));
        onProgress?.(sent);
        return new Promise(() => undefined);
      },
      signal: new AbortController().signal,
      remoteAddress: "10.1.2.3",
    });
    return response.status;
  };
  const reader = upload('key_prefix "" { policy = "read" }', 0);
  const statuses = Promise.all([reader, ...[1, 1, 1].map(() => upload("", batchBodyBytesMax))]);
  await settled();
  // The silent uploads fill the budget, and give way in their order.
  expect(await upload("", lines(set("a")))).toBe(200);
  await clock.pass(300_000);
  expect([await statuses, readCount]).toEqual([[403, 429, 429, 408], 4]);
});

test("the leader holds two batches at once", async () => {
  const { rpc } = new HttpWorld();
  await settled();
  const request = KVBatchRequest.make({ Ops: [KVBatchOp.make({ Verb: "set", Key: utf8ByteString("a") })] });
  const call = (): Promise<string> => rpc.call(kvsApplyBatch, request).then(() => "done", String);
  expect(await Promise.all([call(), call(), call()])).toEqual([
    "done",
    "done",
    expect.stringContaining("Too many batches") as string,
  ]);
  expect(await call()).toBe("done");
});

test("a batch of many megabytes reaches its namespace unchanged", async () => {
  const { send } = new HttpWorld();
  await send("PUT namespace", { Name: "team" });
  const valueOf = (at: number): string => `${at}`.padEnd(500_000, "abcdefg");
  const ops = Array.from({ length: 18 }, (_, at) => ({ ...set(`a/${at}`), Value: btoa(valueOf(at)) }));
  expect((await send("PUT kv-batch?ns=team", lines(...ops))).status).toBe(200);
  for (const at of [0, 1, 17]) {
    expect((await send(`GET kv/a/${at}?ns=team&raw`)).text === valueOf(at)).toBe(true);
  }
}, 30_000);
