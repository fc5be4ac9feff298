import { expect, test } from "bun:test";
import { silentLog } from "../../lib/log.ts";
import { contenderTimeouts } from "../../server/locks/timeouts.ts";
import { contextIn } from "../../server/namespaces/binding.ts";
import { CoordinationWorld as World } from "../testing/coordination-world.ts";
import { namespaceRemoval } from "../../server/namespaces/removal.ts";
import { healthRecording } from "../../server/catalog/health-recording.ts";
import { historyShrinking } from "../../server/namespaces/history-shrinking.ts";
import { receipts } from "../../state/txn/receipts.ts";
import { kvHistoryLog } from "../../state/kv/tables.ts";
import { kvDeletionLog } from "../../state/kv/revision-logs.ts";
import { healthHistoryLog } from "../../state/catalog/health-history.ts";
import { tombstonesIndex } from "../../state/kv/tombstones.ts";

/** Opens the namespace `team` with the sessions `x` and `y`. */
async function teamWith(Quota: object): Promise<World> {
  const world = await World.open();
  await world.text("PUT namespace", { Name: "team" });
  for (const id of "xy") {
    await world.createSession(id, { Namespace: "team", Behavior: "delete", LockDelay: "5s" });
  }
  await world.text("PUT namespace/team", { Quota });
  contenderTimeouts(contextIn(world.context, "team"), silentLog).start();
  return world;
}

test("a waiter reserves the key that its grant may create", async () => {
  const world = await teamWith({ Keys: 2 });
  await world.text("PUT kv/k?ns=team&acquire=x&queue=0s");
  const waiter = await world.start("PUT kv/k?ns=team&acquire=y&queue=60s");
  await world.text("PUT session/destroy/x?ns=team");
  expect(await world.text("PUT kv/one?ns=team")).toBe("true");
  expect(await world.text("PUT kv/two?ns=team")).toStartWith("413");
  await world.clock.pass(6000);
  expect([waiter.text, await world.text("GET kv/?keys&ns=team")]).toEqual(["true", '["k","one"]']);
});

test.each([{ Keys: 1 }, { Bytes: 8 }])("arrivals at barriers count against %j", async (quota) => {
  const world = await teamWith(quota);
  const arrive = (key: string) => world.start(`PUT barrier/${key}?ns=team&session=x&count=2&wait=60s`);
  const first = await arrive("first");
  expect(first.text).toBeUndefined();
  await first.disconnect();
  expect((await arrive("second")).text).toStartWith("Namespace quota exceeded");
});

function report(world: World, CheckID: string, Status: string): Promise<string> {
  const Check = { CheckID, Status, ServiceID: "web" };
  return world.text("PUT catalog/register?ns=team", {
    Node: "n",
    Address: "::1",
    Service: { Service: "web" },
    Check,
  });
}

test("maintenance exceeds the quota of checks, and nothing else does", async () => {
  const world = await teamWith({ Checks: 1 });
  await report(world, "c", "passing");
  for (const id of ["d", "_service_maintenance:other"]) {
    expect(await report(world, id, "critical")).toStartWith("413");
  }
  const own = world.context.pool.localMember();
  world.members.push({ ...own, name: "old", tags: { ...own.tags, ft_proconsul: "7" } });
  expect(await report(world, "_service_maintenance:web", "critical")).toStartWith("413");
  world.members.pop();
  expect(await report(world, "_service_maintenance:web", "critical")).toBe("true");
  expect(await world.text("GET health/service/web?ns=team&passing")).toBe("[]");
});

test("lookups leave the rate to writes, and the rate refuses no failure", async () => {
  const world = await teamWith({ RequestsPerSecond: 1 });
  await world.text("GET health/service/web?ns=team");
  expect(await world.text("GET catalog/services?ns=team")).toStartWith("429");
  expect(await report(world, "c", "passing")).toBe("true");
  expect(await report(world, "c", "warning")).toBe("true");
  for (const status of ["warning", "passing"]) expect(await report(world, "c", status)).toStartWith("429");
  const Check = { Node: "n", CheckID: "c", ServiceID: "web", Status: "critical" };
  expect(await world.text("PUT txn?ns=team", [{ Check: { Verb: "set", Check } }])).toContain("critical");
  expect(await report(world, "_service_maintenance:web", "critical")).toBe("true");
  const deregister = () => world.text("PUT catalog/deregister?ns=team", { Node: "n", ServiceID: "web" });
  expect(await deregister()).toBe("true");
  expect(await deregister()).toStartWith("429");
});

test("a lock delay ends with its namespace", async () => {
  const world = await teamWith({});
  await world.text("PUT kv/k?ns=team&acquire=x");
  await world.text("PUT session/destroy/x?ns=team");
  expect(await world.text("PUT kv/k?ns=team&acquire=y")).toBe("false");
  await world.text("DELETE namespace/team");
  namespaceRemoval(world.context, silentLog).start();
  await world.text("PUT namespace", { Name: "team" });
  await world.createSession("z", { Namespace: "team" });
  expect(await world.text("PUT kv/k?ns=team&acquire=z")).toBe("true");
});

test("the index of a listing rises when its tombstones exceed the quota", async () => {
  const world = await teamWith({ Bytes: 1000 });
  await world.text("PUT kv/dir/kept?ns=team");
  for (let turn = 0; turn < 12; turn += 1) {
    const Key = `dir/${turn}`.padEnd(250_000, "k");
    await world.text(
      "PUT txn?ns=team",
      ["set", "delete"].map((Verb) => ({ KV: { Verb, Key } })),
    );
    const { headers } = await world.send("GET kv/dir/?keys&ns=team");
    expect(Number(headers["X-Consul-Index"])).toBe(world.store.in("team").maxIndex(tombstonesIndex));
  }
});

test("histories and receipts shrink to their allowance, once all servers can do that", async () => {
  const world = await teamWith({ Bytes: 100_000, Checks: 1 });
  const team = world.store.in("team");
  healthRecording(world.context, silentLog).start();
  historyShrinking(contextIn(world.context, "team"), silentLog).start();
  await world.clock.pass(1);
  const own = world.context.pool.localMember();
  world.members.push({ ...own, name: "old", tags: { ...own.tags, ft_proconsul: "7" } });
  for (let turn = 0; turn < 50; turn += 1) {
    const Key = String(turn).padEnd(30_000, "k");
    await world.text(
      `PUT txn?ns=team&idempotency-key=${turn}`,
      ["set", "delete"].map((Verb) => ({ KV: { Verb, Key } })),
    );
    for (const status of ["passing", "warning", "critical", "passing", "critical"]) {
      await report(world, Key.slice(0, 3500), status);
    }
    await world.text("PUT catalog/deregister?ns=team", { Node: "n", ServiceID: "web" });
  }
  const sizes = (): number[] => [
    receipts.bytes(team),
    ...[kvHistoryLog, kvDeletionLog, healthHistoryLog].map((log) => log.read(team).bytes),
  ];
  expect(sizes().map((bytes) => bytes > 1 << 20)).toEqual([true, true, true, true]);
  world.members.pop();
  await world.text("PUT kv/k?ns=team");
  expect(Math.max(...sizes())).toBeLessThan(1 << 20);
  expect(Math.min(...sizes())).toBeGreaterThan(0);
}, 60_000);
