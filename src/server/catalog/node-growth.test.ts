import { expect, test } from "bun:test";
import { settled } from "../../lib/testing/manual-clock.ts";
import { rejection } from "../../lib/testing/rejection.ts";
import { register } from "../../state/testing/at-once.ts";
import { NodeService } from "../../wire/definitions/service.ts";
import { txnApply } from "../../wire/rpc/methods.ts";
import { HealthCheck, Node, RegisterRequest } from "../../wire/structs/catalog.ts";
import { TxnOp, TxnRequest } from "../../wire/txn/structs.ts";
import { RulesWorld } from "../testing/rules.ts";

const refusal = "a node's fields and checks, times its number of instances";
/** 64 copies stay within the limit, and 65 do not. */
const long = "a".repeat(1024 * 1024);
const host = { Node: "host", Address: "a" };
const unchanged = { ...host, SkipNodeUpdate: true };
const instance = (ID: string): NodeService => NodeService.make({ ID, Service: "db" });
const check = (fields: Partial<HealthCheck>): HealthCheck =>
  HealthCheck.make({ Node: "host", CheckID: "c", Status: "passing", ...fields });

/** Stores the rows as a restore does, without any limit. */
async function leader(instances: number, fields: Partial<RegisterRequest> = {}): Promise<RulesWorld> {
  const world = new RulesWorld();
  await settled();
  register(world.store, 1, RegisterRequest.make({ ...host, ...fields }));
  for (let at = 0; at < instances; at += 1) {
    register(world.store, 1, RegisterRequest.make({ ...unchanged, Service: instance(`i${at}`) }));
  }
  world.store.commit();
  return world;
}

async function errorsOf(world: RulesWorld, Ops: readonly TxnOp[]): Promise<readonly number[]> {
  const { Errors } = await world.server.call(txnApply, TxnRequest.make({ Ops }));
  return (Errors ?? []).filter(({ What }) => What.includes(refusal)).map(({ OpIndex }) => OpIndex);
}

test.each<Partial<RegisterRequest>>([
  { Address: long },
  { TaggedAddresses: { wan: long } },
  { NodeMeta: { a: long } },
  { Check: check({ Notes: long }) },
  { Check: check({ Output: long }) },
  { Checks: Array.from({ length: 3_500 }, (_, at) => check({ CheckID: `c${at + 1000}` })) },
])("refuses either factor, and only growth: %#", async (large) => {
  expect(await rejection((await leader(65)).register({ ...host, ...large }))).toThrow(refusal);

  const full = await leader(64);
  await full.register({ ...host, ...large });
  expect(await rejection(full.register({ ...unchanged, Service: instance("new") }))).toThrow(refusal);

  const beyond = await leader(70, large);
  await beyond.register({ ...host, ...large, Service: instance("I0") });
  expect(await rejection(beyond.register({ ...unchanged, Check: check({ CheckID: "new" }) }))).toThrow(
    refusal,
  );
});

test("beyond the limit, results, maintenance and the checks of instances still pass, and the node may shrink", async () => {
  const world = await leader(70, { Address: long, Check: check({}) });
  await world.register({ ...unchanged, Check: check({ Status: "critical", Output: "connection refused" }) });
  await world.register({ ...unchanged, Check: check({ CheckID: "_node_maintenance", Notes: "reason" }) });
  await world.register({ ...unchanged, Check: check({ CheckID: "own", ServiceID: "i0" }) });
  await world.register({ ...unchanged, Address: `${long} is ignored` });
  await world.register({ ...host, Service: instance("new") });
});

test("a transaction counts its own operations, each row once", async () => {
  const setNode = TxnOp.make({ Node: { Verb: "set", Node: Node.make({ ...host, Address: long }) } });
  const add = (id: string): TxnOp =>
    TxnOp.make({ Service: { Verb: "set", Node: "host", Service: instance(id) } });
  const world = await leader(63);
  expect(await errorsOf(world, [setNode, setNode, add("a"), add("a"), add("b")])).toEqual([4]);
  expect(await errorsOf(world, [add("a"), add("b"), setNode])).toEqual([2]);
});

test("counts the instances of all namespaces", async () => {
  const world = await leader(64);
  register(world.store.in("team"), 1, RegisterRequest.make({ ...unchanged, Service: instance("i0") }));
  world.store.commit();
  expect(await rejection(world.register({ ...host, Address: long }))).toThrow(refusal);
});
