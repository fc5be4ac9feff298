import { expect, test } from "bun:test";
import { stateMachine } from "../../fsm/state-machine.ts";
import { testPool } from "../../server/testing/kit.ts";
import { proconsulFeatureTag } from "../../wire/gossip/agent-tags.ts";
import { catalogDeregister, txnApply } from "../../wire/rpc/methods.ts";
import type { ActivityEvent } from "../../wire/structs/activity/reads.ts";
import { DeregisterRequest } from "../../wire/structs/catalog.ts";
import { TxnKVOp, TxnOp, TxnRequest } from "../../wire/txn/structs.ts";
import { DirEntry } from "../../wire/kv/structs.ts";
import { utf8ByteString } from "../../lib/bytes/byte-string.ts";
import { HttpWorld } from "../testing/world.ts";

const node = { Node: "a", Address: "10.0.0.1" };
const ofService = { CheckID: "_service_maintenance:web", ServiceID: "web", Notes: "new disk" };
const ofNode = { CheckID: "_node_maintenance", Notes: "new kernel" };

async function withService(): Promise<HttpWorld> {
  const world = new HttpWorld();
  await world.send("PUT catalog/register", { ...node, Service: { Service: "web" } });
  return world;
}

/** Returns the changes after the registration, oldest first. */
async function changes(world: HttpWorld, token = ""): Promise<string[]> {
  const events = JSON.parse((await world.send("GET activity", "", token)).text) as Partial<ActivityEvent>[];
  return events
    .filter(({ Kind, Operation }) => Kind === "key" || Operation !== "create")
    .map(({ Kind, Name, Operation, Cause, Output }) =>
      [Kind, Name, Operation, Cause, Output].filter(Boolean).join(" "),
    )
    .reverse();
}

test("maintenance is listed once with its reason, and so is its end", async () => {
  const [world, copy] = [await withService(), new HttpWorld()];
  for (const Check of [ofService, ofService, ofNode]) {
    await world.send("PUT catalog/register", { ...node, Check });
  }
  for (const { CheckID } of [ofNode, ofNode, ofService]) {
    await world.send("PUT catalog/deregister", { Node: "a", CheckID });
  }

  const ofTheNode = ["node a maintenance new kernel", "node a maintenance-end"];
  const all = ["service web maintenance new disk", ...ofTheNode, "service web maintenance-end"];
  stateMachine(copy.store).restore(Buffer.concat([...stateMachine(world.store).snapshot()]));
  expect([await changes(world), await changes(copy)]).toEqual([all, all]);
  expect(await changes(world, 'node "a" { policy = "read" }')).toEqual(ofTheNode);
});

test("neither a drain nor the removal of an instance counts as maintenance", async () => {
  const world = await withService();
  await world.send("PUT catalog/register", { ...node, Check: ofService });
  await world.send("PUT catalog/deregister", { Node: "a", ServiceID: "web" });
  await world.send("PUT catalog/register", { ...node, Service: { Service: "web" } });
  expect((await world.send("PUT override/drain?service=web&force")).status).toBe(200);
  await world.send("PUT catalog/deregister", { Node: "a", ServiceID: "web" });
  await world.send("PUT catalog/register", { ...node, Service: { Service: "web" }, Check: ofService });

  expect((await changes(world)).filter((line) => line.includes("maintenance"))).toEqual([
    "service web maintenance new disk",
    "service web maintenance new disk",
  ]);
});

test("a service in maintenance still counts as new in its health timeline", async () => {
  const world = await withService();
  await world.send("PUT catalog/register", { ...node, Check: ofService });
  const until = new Date(world.clock.wallMs() + 1).toISOString();
  expect((await world.send(`GET health/timelines?new&until=${until}`)).text).toContain("-".repeat(29));
});

test("beside a peer of the last release, maintenance is not recorded, and the list says so", async () => {
  const world = await withService();
  const own = testPool.localMember();
  world.members[0] = { ...own, tags: { ...own.tags, [proconsulFeatureTag]: "16" } };
  await world.send("PUT catalog/register", { ...node, Check: ofService });
  expect(await changes(world)).toEqual([]);
  expect((await world.send("GET activity")).headers["X-Proconsul-History"]).toBe("mixed-cluster");
});

test.each([
  ["critical", "service web delete critical removed because a check stayed critical for too long"],
  ["reaped", "service web delete"],
  ["maintenance", "service web delete"],
  [undefined, "service web delete"],
])("a deregistration with the cause %s", async (Cause, line) => {
  const world = await withService();
  await world.rpc.call(catalogDeregister, DeregisterRequest.make({ Node: "a", ServiceID: "web", Cause }));
  expect(await changes(world)).toEqual([line]);
});

test("an HTTP request cannot name a cause, and a key's event never has one of the catalog", async () => {
  const world = await withService();
  await world.send("PUT catalog/deregister", { Node: "a", ServiceID: "web", Cause: "critical" });
  const KV = TxnKVOp.make({ Verb: "set", DirEnt: DirEntry.make({ Key: utf8ByteString("k") }) });
  await world.rpc.call(txnApply, TxnRequest.make({ Ops: [TxnOp.make({ KV })], Cause: "critical" }));
  expect((await changes(world)).filter((line) => line !== "service web delete")).toEqual(["key k create"]);
});
