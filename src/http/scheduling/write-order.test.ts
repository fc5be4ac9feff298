import { expect, test } from "bun:test";
import { silentLog } from "../../lib/log.ts";
import { fillProposals } from "../../lib/testing/backlog.ts";
import { KvExpiry, removeExpired } from "../../server/kv/kv-expiry.ts";
import { kvs } from "../../state/kv/tables.ts";
import { authorizerOf, clientOf } from "../testing/in-process.ts";
import { HttpWorld } from "../testing/world.ts";

type Request = readonly [line: string, body?: unknown];

const large = "old".padEnd(10_000);
const set = (value: string) => ({ Verb: "set", Key: "a/k", Value: btoa(value) });
const service = { Service: { Verb: "set", Node: "n", Service: { ID: "web", Service: "web" } } };
const held: Record<string, Request> = {
  value: ["PUT kv/a/k", large],
  transaction: ["PUT txn", [{ KV: set(large) }, service]],
};
const later: readonly Request[] = [
  ["PUT kv/a/k", "7"],
  ["PUT kv/a/k?ttl=1h", "8".padEnd(9_000)],
  ["PUT kv/a/k?cas=0", "9"],
  ["PUT kv/a/k?add=1"],
  ["PUT kv/a/k?acquire={session}", "locked"],
  ["PUT kv/a/k?acquire={session}&queue=0s", "queued"],
  ["DELETE kv/a/k"],
  ["DELETE kv/a/?recurse"],
  ["PUT txn", [{ KV: set("10") }]],
  ["PUT kv-batch", JSON.stringify(set("11"))],
  ["PUT catalog/deregister", { Node: "n", ServiceID: "web" }],
];

const fill = ({ clock }: HttpWorld, token = "") =>
  fillProposals(clock.slicer.startJob("10.1.2.3", authorizerOf(token).accessor));

/** Sends the requests 10 ms apart, and returns their statuses with the final state. */
async function run(requests: readonly Request[], { isHeld }: { isHeld: boolean }) {
  const world = new HttpWorld();
  const { send, clock, store } = world;
  await send("PUT catalog/register", { Node: "n", Address: "127.0.0.1" });
  const { ID } = JSON.parse((await send("PUT session/create", { Node: "n", NodeChecks: [] })).text);
  const backlog = isHeld ? fill(world) : undefined;
  const responses = [];
  for (const [line, body] of requests) {
    responses.push(send(line.replace("{session}", ID), body));
    await clock.pass(10);
  }
  if (isHeld) expect(kvs.get(store, "a/k")).toBeUndefined();
  backlog?.[Symbol.dispose]();
  await clock.pass(10);
  return {
    statuses: (await Promise.all(responses)).map(({ status }) => status),
    value: (await send("GET kv/a/k?raw")).text,
    services: (await send("GET catalog/services")).text,
  };
}

test.each(Object.keys(held))("a held %s changes the outcome of no two later writes", async (name) => {
  for (const second of later) {
    for (const third of later) {
      const requests = [held[name]!, second, third];
      const lines = [second[0], third[0]];
      const expected = await run(requests, { isHeld: false });
      expect(expected.statuses.filter((status) => status !== 200 && status !== 409)).toEqual([]);
      expect([lines, await run(requests, { isHeld: true })]).toEqual([lines, expected]);
    }
  }
});

test("a batch without its sender is dropped only if it has waited for a slot", async () => {
  const { rpc, clock, store, context } = new HttpWorld();
  await clock.pass(0);
  const disk = Promise.withResolvers<void>();
  const propose = context.consensus.propose.bind(context.consensus);
  context.consensus.propose = (command) => disk.promise.then(() => propose(command));
  const send = clientOf(rpc, AbortSignal.abort());
  const keys = ["a", "b", "c"];
  const batches = keys.map((Key) => send("PUT kv-batch", { Verb: "set", Key }));
  await clock.pass(10);
  disk.resolve();
  await clock.pass(10);
  await Promise.all(batches);
  expect(keys.filter((key) => kvs.has(store, key))).toEqual(["a", "b"]);
});

test.each([1, 9_000])("?renew of a key of %d bytes waits for no memory and no held write", async (length) => {
  const world = new HttpWorld();
  const line = `PUT kv/${"k".repeat(length)}`;
  await world.send(`${line}?ttl=5s`, "1");
  fill(world);
  void world.send(`${line}?ttl=5s`, large);
  await world.clock.pass(10);
  expect((await world.send(`${line}?renew=5s`)).text).toBe("true");
});

test.each([
  { policy: "write", query: "", waitsFor: "memory", stays: true },
  { policy: "read", query: "", waitsFor: "memory", stays: false },
  { policy: "write", query: "&ns=team", waitsFor: "memory", stays: false },
  { policy: "write", query: "", waitsFor: "its token", stays: true },
])("a write$query with $policy that waits for $waitsFor keeps the key: $stays", async (row) => {
  const world = new HttpWorld();
  const { context, send, clock, store } = world;
  new KvExpiry({ ...context, log: silentLog, remove: (entry) => removeExpired(context, entry) }).start();
  await send("PUT kv/k?ttl=2s", "1");
  const rule = `key "k" { policy = "${row.policy}" }`;
  const token = `${rule} namespace_prefix "" { ${rule} }`;
  if (row.waitsFor === "memory") fill(world, token);
  else {
    Object.assign(context.access!, {
      authorizerNow: () => undefined,
      authorizer: () => new Promise(() => {}),
    });
  }
  void send(`PUT kv/k?ttl=2s${row.query}`, large, token);
  await clock.pass(0);
  await clock.pass(5_000);
  expect(kvs.has(store, "k")).toBe(row.stays);
});
