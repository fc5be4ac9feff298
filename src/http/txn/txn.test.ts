import { expect, test } from "bun:test";
import { txnCommand } from "../../fsm/txn/commands.ts";
import { must } from "../../lib/assert.ts";
import { utf8ByteString } from "../../lib/bytes/byte-string.ts";
import { removeExpired } from "../../server/kv/kv-expiry.ts";
import { kvs } from "../../state/kv/tables.ts";
import { txnApply } from "../../wire/rpc/methods.ts";
import { DirEntry } from "../../wire/kv/structs.ts";
import { TxnKVOp, TxnOp, TxnRequest } from "../../wire/txn/structs.ts";
import { CoordinationWorld as World, indexOf } from "../testing/coordination-world.ts";
import { proposeRaw } from "../../fsm/testing/propose-raw.ts";

const op = (Verb: string, Key: string, fields: object = {}): object => ({ KV: { Verb, Key, ...fields } });
const run = async (world: World, body: unknown): Promise<unknown> =>
  JSON.parse((await world.send("PUT txn", body)).text);

function rawTxn(Verb: string, ExpiresAt: number): TxnRequest {
  const KV = TxnKVOp.make({ Verb, DirEnt: DirEntry.make({ Key: utf8ByteString("k"), ExpiresAt }) });
  return TxnRequest.make({ Ops: [TxnOp.make({ KV })] });
}

test("every write that succeeds returns its index", async () => {
  const world = await World.open();
  const queries = [
    "cas=0",
    "",
    "acquire=a",
    "release=a",
    "acquire=a&queue=1s",
    "add=1&ttl=1h",
    "renew=1h",
    "sequence",
  ];
  for (const line of [
    ...queries.map((query) => `PUT kv/k?${query}`),
    "PUT txn",
    "DELETE kv/k",
    "DELETE kv/?recurse",
  ]) {
    const answer = await world.send(line, line === "PUT txn" ? [op("set", "t")] : "");
    expect([line, indexOf(answer)]).toEqual([line, world.context.consensus.status().lastIndex]);
  }
  expect(indexOf(await world.send("PUT kv/k?cas=1"))).toBeNaN();
});

test.each([
  ["k = 10", true],
  ["k = 010", false],
  ["k != 9", true],
  ["k > 9", true],
  ["k >= 11", false],
  ["k <= 10", true],
  ["k < 10", false],
  ["none = ", false],
  ["none != ", true],
  ["none < 1", true],
  ["text > 0", false],
])("the condition %s selects its branch", async (condition, Succeeded) => {
  const [key = "", Compare, value = ""] = condition.split(" ");
  const world = await World.open();
  await world.text("PUT kv/k", "10");
  await world.text("PUT kv/text", "x");
  const If = [op("check-exists", "k"), op("check-value", key, { Compare, Value: btoa(value) })];
  const [taken, other] = Succeeded ? ["then", "else"] : ["else", "then"];
  for (const verb of ["set", "get"]) {
    expect(await run(world, { If, Then: [op(verb, "then")], Else: [op(verb, "else")] })).toMatchObject({
      Succeeded,
      Results: [{ KV: { Key: taken } }],
    });
  }
  expect(await world.entry(other)).toBeUndefined();
});

test("the new verbs commit or roll back together", async () => {
  const world = await World.open();
  const ops = [
    op("add", "k", { Delta: 2, TTL: "1s" }),
    op("renew", "k", { TTL: "1h" }),
    op("sequence", "q/"),
    op("sequence", "q/"),
  ];
  expect(
    await run(world, { If: [op("check-exists", "k")], Else: [...ops, op("get", "none")] }),
  ).toMatchObject({ Errors: [{ OpIndex: 5 }] });
  expect(await world.text("GET kv/?keys")).toBe("[]");
  expect(await run(world, ops)).toMatchObject({
    Results: [
      { KV: { Value: btoa("2") } },
      {},
      { KV: { Key: expect.stringMatching(/0000$/u) } },
      { KV: { Key: expect.stringMatching(/0001$/u) } },
    ],
  });
  expect(kvs.get(world.store, "k")?.ExpiresAt).toBe(world.clock.wallMs() + 3_600_000);
});

test("a branch can write the catalog", async () => {
  const world = await World.open();
  const create = (Node: string): object[] => [
    { Node: { Verb: "cas", Node: { Node, Address: "127.0.0.2" } } },
    op("set", "k"),
  ];
  const body = { If: [op("check-exists", "k")], Then: create("then"), Else: create("else") };
  for (const Node of ["else", "then"]) {
    expect(await run(world, body)).toMatchObject({ Results: [{ Node: { Node } }, { KV: { Key: "k" } }] });
  }
});

test.each([
  [{ If: [op("set", "k")] }, "a condition must have"],
  [{ Then: [], Otherwise: [] }, "400 "],
  [{ Then: Array(100).fill(op("set", "k")), Else: Array(29).fill(op("set", "k")) }, "(129 > 128)"],
  [{ Else: [op("set", "secret")] }, "Permission denied"],
  [{ If: [op("check-value", "secret")] }, "Permission denied"],
  [[op("check-exists", "secret")], "Permission denied"],
  [[op("check-value", "k", { Compare: "~" })], "unknown comparison"],
  [[op("delete", "k", { TTL: "1s" })], "takes no TTL"],
  [[op("set", "k", { TTL: "-1s" })], "at least 1ms"],
  [[op("renew", "k")], "at least 1ms"],
  [[op("add", "k")], "takes a Delta"],
])("refuses the transaction %#", async (body, refusal) => {
  expect(await (await World.open()).text("PUT txn", body, 'key "k" { policy = "write" }')).toContain(refusal);
});

test("a get does not reveal whether an unreadable key exists", async () => {
  const world = await World.open();
  const probe = () =>
    Promise.all(
      [[], [op("set", "k")]].map((writes) =>
        world.send("PUT txn", [op("get", "secret"), ...writes], 'key "k" { policy = "write" }'),
      ),
    );
  const missing = await probe();
  await world.text("PUT kv/secret");
  expect(await probe()).toEqual(missing);
  expect(missing.map(({ status }) => status)).toEqual([200, 409]);
});

test.each([
  { Node: { Verb: "get", Node: { Node: "db" } } },
  { Service: { Verb: "get", Node: "db", Service: { ID: "db" } } },
  { Check: { Verb: "get", Check: { Node: "db", CheckID: "db" } } },
])("%j does not reveal whether an unreadable row exists", async (get) => {
  const world = await World.open();
  const bodies = [[get], [get, op("set", "k")], { Then: [get], Else: [op("set", "k")] }];
  const probe = (rules = "") =>
    Promise.all(bodies.map((body) => world.send("PUT txn", body, `key "k" { policy = "write" } ${rules}`)));
  const missing = await probe();
  await world.text("PUT catalog/register", {
    Node: "db",
    Address: "127.0.0.1",
    Service: { Service: "db" },
    Check: { Name: "db" },
  });
  expect(await probe()).toEqual(missing);
  const readable = await probe('node "db" { policy = "read" } service "db" { policy = "read" }');
  expect(readable.map(({ status }) => status)).toEqual([200, 200, 200]);
});

test("an expiry that arrives over RPC is dropped", async () => {
  const world = await World.open();
  await world.rpc.call(txnApply, rawTxn("set", 5));
  expect(kvs.get(world.store, "k")?.ExpiresAt).toBe(0);
});

test("Consul's log command keeps refusing the new verbs", async () => {
  const { context } = await World.open();
  expect((await proposeRaw(context.consensus, txnCommand, rawTxn("add", 0))).Errors).toEqual([
    { OpIndex: 0, What: 'unknown KV verb "add"' },
  ]);
});

test("a renewal moves only the expiry, wakes nobody, and defeats an expiry that is under way", async () => {
  const world = await World.open();
  const index = indexOf(await world.send("PUT kv/k?ttl=1s", "v"));
  const before = must(kvs.get(world.store, "k"), "the key exists");
  const watchers = [
    await world.start(`GET kv/k?index=${index}`),
    await world.start(`GET kv/?recurse&index=${index}`),
  ];
  const ExpiresAt = world.clock.wallMs() + 60_000;
  expect(await world.text("PUT kv/k?renew=1m")).toBe("true");
  await removeExpired(world.context, before);
  expect(kvs.get(world.store, "k")).toEqual({ ...before, ExpiresAt });
  expect(Date.parse(String((await world.entry("?recurse"))?.["ExpiresAt"]))).toBe(ExpiresAt);
  expect(watchers.map(({ text }) => text)).toEqual([undefined, undefined]);
  await world.text("PUT kv/permanent");
  for (const key of ["permanent", "none"]) expect(await world.text(`PUT kv/${key}?renew=1m`)).toBe("false");
});

test("a node's deletion in one branch waives no permission in the other", async () => {
  const world = await World.open();
  await world.text("PUT catalog/register", { Node: "n", SkipNodeUpdate: true, Service: { Service: "db" } });
  const body = {
    If: [op("check-exists", "k")],
    Then: [{ Node: { Verb: "delete", Node: { Node: "n" } } }],
    Else: [
      { Check: { Verb: "set", Check: { Node: "n", CheckID: "c", ServiceID: "db", ServiceName: "web" } } },
    ],
  };
  const rules =
    'node "n" { policy = "write" } service "web" { policy = "write" } key "k" { policy = "read" }';
  expect(await world.text("PUT txn", body, rules)).toContain("Permission denied");
  expect(await world.text("GET health/checks/db")).toBe("[]");
});
