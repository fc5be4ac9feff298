import { describe, expect, test } from "bun:test";
import { tryOtherServer } from "../../../src/domain/errors/codes.ts";
import { must } from "../../../src/lib/assert.ts";
import { secondNs } from "../../../src/lib/duration.ts";
import { NoLeaderError } from "../../../src/ports/consensus.ts";
import { RpcError, type Rpc } from "../../../src/wire/rpc/method.ts";
import { healthServiceNodes } from "../../../src/wire/rpc/methods.ts";
import { timeoutMs } from "../testing/suites.ts";
import { requestOf, World } from "./world.ts";

const services = Array.from({ length: 20 }, (_, at) => `service-${at}`);
const blocking = { MinQueryIndex: 1 };

/** Changes each list every four minutes. */
async function passMinutes(world: World, minutes: number): Promise<void> {
  for (let at = 0; at < minutes; at += 4) {
    for (const service of world.servedBy.keys()) world.change(service);
    await world.clock.pass(240_000);
  }
}

/** Returns the server that answers a read. */
async function serverOf(
  world: World,
  rpc: Rpc,
  fields: Parameters<typeof requestOf>[0] = {},
): Promise<string> {
  const request = requestOf(fields);
  await Promise.all([rpc.call(healthServiceNodes, request), world.clock.pass(3_000)]);
  return must(world.servedBy.get(request.ServiceName), "a server has answered");
}

test(
  "an agent that follows 20 lists of 500 instances, with a change a second, receives at most 4 kB/s",
  async () => {
    const world = new World({ instanceCount: 500 });
    for (const ServiceName of services) void world.follow(world.client, { ServiceName });
    await world.clock.pass(1_000);
    expect(world.sentBytes).toBeGreaterThan(5_500_000);
    for (let second = 0; second < 3_600; second += 1) {
      world.change(`service-${second % services.length}`);
      await world.clock.pass(1_000);
    }
    expect(world.sentBytes / 3_600).toBeLessThan(4_000);
  },
  timeoutMs,
);

test.each([
  ["client", "s1 s2 s3"],
  ["client", "r1 r2 r3 s1"],
  ["remote", "s1 s2 s3"],
] as const)(
  "a restarted server regains its share within an hour, and then no list moves: %s of %s",
  async (caller, names) => {
    const [world, restarted] = [new World({ names: names.split(" ") }), names.slice(0, 2)];
    for (const ServiceName of services) void world.follow(world[caller], { ServiceName, AllowStale: true });
    await passMinutes(world, 48);
    world.faults.set(restarted, new NoLeaderError());
    await passMinutes(world, 4);
    world.gossip("failed", restarted);
    await passMinutes(world, 4);
    expect(world.shares()[0]).toBe(0);
    world.faults.clear();
    world.gossip("join", restarted);
    await passMinutes(world, 60);
    expect(
      world
        .shares()
        .slice(0, 3)
        .toSorted((one, other) => one - other),
    ).toEqual([6, 7, 7]);
    world.moveCount = 0;
    await passMinutes(world, 40);
    expect(world.moveCount).toBe(0);
  },
  timeoutMs,
);

describe.each(["client", "remote"] as const)("a list of the %s caller", (caller) => {
  const faults: Record<string, (world: World, name: string) => unknown> = {
    freezes: (world, name) => world.freeze(name),
    leaves: (world, name) => world.gossip("leave", name),
    "limits the rate": (world, name) => world.faults.set(name, new RpcError(tryOtherServer.text)),
    "has no leader": (world, name) => world.faults.set(name, new NoLeaderError()),
    "is not current": (world, name) => world.faults.set(name, { LastContact: 6 * secondNs }),
  };
  test.each(Object.entries(faults))("stays at its server until that %s", async (event, fault) => {
    const world = new World();
    const name = await serverOf(world, world[caller]);
    world.router.notifyFailedServer({ name });
    for (const fields of [blocking, { Token: "other" }, { AllowStale: true }])
      expect(await serverOf(world, world[caller], fields)).toBe(name);
    fault(world, name);
    for (let at = 0; at < 6; at += 1) await serverOf(world, world[caller]);
    expect(world.servedBy.get("web")).not.toBe(name);
    // In another datacenter, the read that replaces an old reply pins nothing.
    expect(world.moveCount).toBeLessThanOrEqual(caller === "remote" && event === "is not current" ? 2 : 1);
  });
});

test.each([
  ["fails it, although it names a leader", new NoLeaderError(), 1],
  ["has refused it for two minutes", new RpcError("ACL not found"), 12],
])("a list leaves a server that %s", async (_, error, readCount) => {
  const world = new World();
  const name = await serverOf(world, world.client);
  world.router.notifyFailedServer({ name });
  const readOther = () => serverOf(world, world.client, { ServiceName: "other" });
  await readOther();
  world.faults.set(name, error);
  for (let at = 0; at < readCount; at += 1) {
    void world.client.call(healthServiceNodes, requestOf()).catch(() => undefined);
    await world.clock.pass(8_000);
    // Makes the monitor check the server, which then counts as healthy.
    await readOther();
  }
  world.faults.clear();
  world.router.notifyFailedServer({ name });
  expect(await serverOf(world, world.client)).not.toBe(name);
});

test("new queries, idle lists and short lists go to the newly chosen server", async () => {
  for (const instanceCount of [15, 16]) {
    const world = new World({ instanceCount });
    const name = await serverOf(world, world.client);
    world.router.notifyFailedServer({ name });
    expect(await serverOf(world, world.client, { ServiceName: "new" })).not.toBe(name);
    expect((await serverOf(world, world.client)) === name).toBe(instanceCount === 16);
    await world.clock.pass(40_000);
    expect(await serverOf(world, world.client)).not.toBe(name);
  }
});

test("the ticket of a list outlasts the choice of another server, and keeps the list at its own", async () => {
  const world = new World();
  const name = await serverOf(world, world.client);
  const { dependency } = await world.client.retain(healthServiceNodes, requestOf());
  world.router.notifyFailedServer({ name });
  for (let at = 0; at < 6; at += 1) {
    await world.clock.pass(10_000);
    expect(await dependency?.confirm()).toBe(0);
  }
  expect(await serverOf(world, world.client)).toBe(name);
});

test.each([false, true])(
  "a list takes the leader's route or rotates only until its first blocking query: stale %p",
  async (AllowStale) => {
    const world = new World({ names: ["s1", "r1", "r2"] });
    await world.clock.pass(3_000);
    const read = (fields = {}) => serverOf(world, world.client, { AllowStale, ...fields });
    const name = await read();
    world.leader = world.router.servers.at(-1);
    expect(await read()).not.toBe(name);
    expect([await read(blocking), await read(), await read()]).toEqual([name, name, name]);
  },
);
