import { expect, test } from "bun:test";
import { utf8ByteString } from "../../lib/bytes/byte-string.ts";
import { serverEndpoints } from "../../server/server-endpoints.ts";
import { Server } from "../../server/server.ts";
import { testPool } from "../../server/testing/kit.ts";
import { txnApply } from "../../wire/rpc/methods.ts";
import { inNamespace } from "../../wire/rpc/namespaces.ts";
import { streamRead } from "../../wire/rpc/stream-methods.ts";
import { StreamRequest } from "../../wire/structs/stream.ts";
import { TxnOp, TxnRequest } from "../../wire/txn/structs.ts";
import { CoordinationWorld as World, indexOf } from "../testing/coordination-world.ts";
import { clientOf } from "../testing/in-process.ts";

async function open(quotaOfB: object = {}): Promise<World> {
  const world = await World.open();
  await world.text("PUT namespace", { Name: "a", Quota: { Keys: 9 } });
  await world.text("PUT namespace", { Name: "b", Quota: quotaOfB });
  return world;
}

/** Parses an operation such as `set a/k`. */
function op(line: string, fields: object = {}): object {
  const [Verb, Namespace, Key] = line.split(/[ /]/u);
  return { KV: { Verb, Namespace, Key, ...fields } };
}
const ops = (...lines: readonly string[]): object[] => lines.map((line) => op(line));

/** Lists the keys in a response. */
function keysIn(text: string): string {
  const rows = text.matchAll(/"Key":"(\w+)"[^}]*"Namespace":"(\w+)"/gu);
  return Array.from(rows, ([, key, namespace]) => `${namespace}/${key}`).join(" ");
}
const stored = async (world: World): Promise<string> => keysIn(await world.text("GET kv/?recurse&ns=*"));

test("each namespace gets its own key, history, wake-up and stream event, at one index", async () => {
  const world = await open();
  const Index = indexOf(await world.send("PUT kv/k?ns=b", "old"));
  const waiting = await world.start(`GET kv/k?ns=b&index=${Index}`);
  const answer = await world.send("PUT txn?ns=a", ops("set /i", "set default/j", "set B/k"));
  expect([keysIn(answer.text), await stored(world)]).toEqual(["a/i default/j b/k", "a/i b/k default/j"]);
  expect(waiting.text).toContain(`"ModifyIndex":${indexOf(answer)}`);
  for (const [namespace, Name] of Object.entries({ a: "i", b: "k" })) {
    const events = JSON.parse(await world.text(`GET activity?kind=key&ns=${namespace}`)) as object[];
    expect(events[0]).toMatchObject({ Name, Index: indexOf(answer) });
    const request = StreamRequest.make({ Topics: [utf8ByteString("kv:")], MinQueryIndex: Index });
    const { Events } = await world.rpc.call(inNamespace(streamRead, namespace), request);
    expect(keysIn((Events ?? []).map(({ Data }) => Data).join())).toBe(`${namespace}/${Name}`);
  }
});

test.each([
  [ops("get b/k"), '409 {"Results":null,"Errors":[{"OpIndex":2,'],
  [ops("set b/k", "set b/l"), '413 Namespace quota exceeded: "b" may have 1 key,'],
  [ops("set c/k"), '400 Namespace "c" does not exist'],
  [ops("set */k"), "400 Cannot use a wildcard"],
  [ops("set a.b/k"), "400 Invalid namespace"],
  [[op("set b/k", { Partition: "p" })], "400 Invalid partition"],
])("%j undoes the writes in the other namespaces", async (failing, expected) => {
  const world = await open({ Keys: 1 });
  expect(await world.text("PUT txn", [...ops("set /k", "set a/k"), ...failing])).toStartWith(expected);
  expect([await stored(world), await world.text("GET activity?kind=key&ns=a")]).toEqual(["", "[]"]);
});

test("conditions and reads use their own namespaces", async () => {
  const world = await open();
  await world.text("PUT kv/k?ns=a");
  const If = ops("check-exists a/k", "check-not-exists b/k");
  const move = { If, Then: ops("delete a/k", "set b/k"), Else: ops("set /late") };
  expect(keysIn(await world.text("PUT txn", move))).toBe("b/k");
  expect(keysIn(await world.text("PUT txn", move))).toBe("default/late");
  const reads = ops("get-tree a/k", "get-tree none/k", "get b/k", "get-or-empty a/x");
  expect(keysIn(await world.text("PUT txn?stale", reads))).toBe("b/k a/x");
});

test("services and checks with equal IDs share a node", async () => {
  const world = await open();
  const rows = ["a", "b"].flatMap((Namespace, Port) => [
    { Service: { Verb: "set", Node: "m", Service: { Service: "web", Port, Namespace } } },
    { Check: { Verb: "cas", Check: { Node: "m", CheckID: "c", ServiceID: "web", Namespace } } },
  ]);
  const reply = await world.text("PUT txn", [{ Node: { Verb: "set", Node: { Node: "m" } } }, ...rows]);
  expect(JSON.parse(reply)).toMatchObject({ Results: { length: 5 } });
  expect(JSON.parse(await world.text("GET health/service/web?ns=b"))).toMatchObject([
    { Service: { Port: 1 }, Checks: [{ CheckID: "c", Namespace: "b" }] },
  ]);
});

test("sessions and lock delays stay in their namespace", async () => {
  const world = await open();
  for (const [id, Namespace] of Object.entries({ x: "a", y: "b", z: "b" })) {
    await world.createSession(id, { Namespace, LockDelay: "5s" });
  }
  const lock = (Session: string): Promise<string> =>
    world.text("PUT txn", [op("lock a/k", { Session: "x" }), op("lock b/k", { Session })]);
  expect(await lock("x")).toContain("invalid session");
  expect(keysIn(await lock("y"))).toBe("a/k b/k");
  expect(await lock("z")).toContain("already held");
  await world.text("PUT session/destroy/y?ns=b");
  expect(await lock("z")).toMatch(/\[\{"OpIndex":1,[^}]*lock delay/u);
});

test("counts once against the rate of each namespace that it uses", async () => {
  const world = await open({ RequestsPerSecond: 2 });
  const writes = ops("set a/k", "set b/k", "set b/l", "set b/m");
  expect((await world.send("PUT txn?ns=b", writes)).status).toBe(200);
  expect((await world.send("PUT txn", ops("get a/k", "get b/k"))).status).toBe(200);
  expect((await world.send("PUT txn", writes)).status).toBe(429);
  expect((await world.send("PUT txn?ns=b", ops("set a/k", "set default/k"))).status).toBe(200);
});

test("an idempotency key applies it once, also after a restore, and covers the namespaces", async () => {
  const [world, restored] = [await open(), await World.open()];
  const add = (at: World, second: string): Promise<string> =>
    at.text(
      "PUT txn?idempotency-key=i",
      ["a", second].map((name) => op(`add ${name}/k`, { Delta: 1 })),
    );
  const first = await add(world, "b");
  await restored.context.consensus.restore((await world.context.consensus.snapshot()).state);
  expect([await add(world, "b"), await add(restored, "b")]).toEqual([first, first]);
  expect(await restored.text("GET kv/k?ns=b&raw")).toBe("1");
  expect(await add(world, "default")).toStartWith("422");
});

test("an older server prevents the command, and the command an older server", async () => {
  const world = await open();
  const own = testPool.localMember();
  world.members.push({ ...own, name: "old", tags: { ...own.tags, ft_proconsul: "7" } });
  expect(await world.text("PUT txn", ops("set a/k", "set b/k"))).toMatch(/^501 .*old does not/u);
  expect(keysIn(await world.text("PUT txn", ops("set /k", "set default/l")))).toBe("default/k default/l");
  world.members.pop();
  await world.text("PUT txn", ops("set a/k", "set b/k"));
  expect(await world.text("GET operator/rollback")).toContain("cross-namespace commands");
});

test("a server without the methods serves only one namespace", async () => {
  const world = await open();
  const endpoints = serverEndpoints().filter(({ spansNamespaces }) => spansNamespaces !== true);
  const send = clientOf(new Server(world.context, endpoints));
  expect((await send("PUT txn", ops("set a/k", "set b/k"))).status).toBe(501);
  expect((await send("PUT txn", ops("get a/k", "get /k"))).status).toBe(501);
  await send("PUT txn", ops("set /k", "set default/l"));
  expect(await stored(world)).toBe("default/k default/l");
});

test("Consul's method takes no namespace in an operation", async () => {
  const request = TxnRequest.make({ Ops: [TxnOp.make({ Namespace: "a" })] });
  expect(await (await open()).rpc.call(txnApply, request).catch(String)).toContain("Invalid namespace");
});
