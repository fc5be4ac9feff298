import { expect, test } from "bun:test";
import { monotonicMs } from "../../lib/clock.ts";
import { LeaseWorld } from "../testing/lease-world.ts";
import { getNode, getService, services } from "../../state/catalog/tables.ts";

const web = { Node: "n", TTL: "10s", DeregisterAfter: "20s", Service: { Name: "web", Port: 80 } };
const probe = { HTTP: "http://10.1.2.3/", Interval: "5s" };

async function leased(body: object = web): Promise<LeaseWorld> {
  const world = new LeaseWorld();
  expect(await world.put("lease/register", body)).toStartWith("200");
  return world;
}

const statusOf = (world: LeaseWorld): string | undefined => world.check("n", "lease:web")?.Status;

test("the node and address default to the caller's", async () => {
  const world = new LeaseWorld();
  expect(await world.put("lease/register", { ttl: "30s", service: { name: "web" } })).toBe(
    '200 {"ID":"lease-10-1-2-3/web","Node":"lease-10-1-2-3","ServiceID":"web","TTL":"30s","DeregisterAfter":"1m0s"}',
  );
  expect(getService(world.store, "lease-10-1-2-3", "web")?.Address).toBe("10.1.2.3");
});

test("renewals write nothing, and an abandoned lease turns critical and goes with its node", async () => {
  const world = await leased();
  const { lastIndex, clock } = world;
  for (let round = 0; round < 4; round += 1) {
    await clock.pass(9_000);
    expect(await world.put("lease/renew/n/web")).toStartWith("200");
  }
  await clock.pass(9_900);
  expect(world.lastIndex).toBe(lastIndex);
  await clock.pass(700);
  expect(world.check("n", "lease:web")).toMatchObject({
    Status: "critical",
    Output: "Lease not renewed within 10s",
  });
  await clock.pass(19_000);
  expect(world.lastIndex).toBe(lastIndex + 1);
  await clock.pass(1_000);
  expect(world.nodeNames).toEqual([]);
  expect(await world.get("activity?search=delete")).toMatchObject([
    { Kind: "node", Cause: "unused" },
    { Kind: "service", Cause: "expired" },
  ]);
  expect(await world.put("lease/renew/n/web")).toBe('404 Unknown lease "n/web": register the service again');
});

test("a renewal revives an expired lease, and a reported failure never removes it", async () => {
  const world = await leased();
  await world.clock.pass(11_000);
  await world.put("lease/renew/n/web");
  expect(world.check("n", "lease:web")).toMatchObject({ Status: "passing", Output: "" });
  for (let round = 0; round < 5; round += 1) {
    await world.put("lease/renew/n/web", { Status: "critical", Output: `disk ${round}` });
    await world.clock.pass(9_000);
  }
  expect(world.check("n", "lease:web")).toMatchObject({ Status: "critical", Output: "disk 4" });
});

test("a lease expires whatever output it has reported", async () => {
  const world = await leased({ ...web, Output: "Lease not renewed within 10s" });
  await world.clock.pass(11_000);
  expect(statusOf(world)).toBe("critical");
});

test("a lease that is deregistered from the catalog stops counting against the limit", async () => {
  const world = await leased({ ...web, TTL: "24h" });
  await world.put("lease/register", { ...web, Node: "other", TTL: "24h" });
  await world.put("catalog/deregister", { Node: "n" });
  await world.clock.pass(61_000);
  expect(world.leases.renewals.size).toBe(1);
});

test("a new leader restarts the TTL, also on restored state", async () => {
  const world = await leased();
  const { state } = await world.context.consensus.snapshot();
  const next = new LeaseWorld();
  next.expiry.stop();
  await next.context.consensus.restore(state, 1);
  await next.clock.pass(3_600_000);
  next.expiry.start();
  await next.clock.pass(19_000);
  expect(statusOf(next)).toBe("passing");
  await next.clock.pass(22_000);
  expect(next.nodeNames).toEqual([]);
});

test("a pause of the leader does not count against a lease", async () => {
  const world = await leased();
  const { clock } = world;
  const running = clock.monotonicMs.bind(clock);
  clock.monotonicMs = () => monotonicMs(running() + 600_000);
  await clock.pass(9_000);
  expect(statusOf(world)).toBe("passing");
  await clock.pass(3_000);
  expect(statusOf(world)).toBe("critical");
});

test("the time in which a renewal waits for a long command does not count against its lease", async () => {
  const world = await leased();
  const applied = Promise.withResolvers<void>();
  world.context.consensus.verifyLeader = () => applied.promise;
  const renewal = world.put("lease/renew/n/web");
  await world.clock.pass(0);
  await world.clock.pass(40_000);
  applied.resolve();
  expect(await renewal).toStartWith("200");
  await world.clock.pass(9_000);
  expect(statusOf(world)).toBe("passing");
  await world.clock.pass(2_000);
  expect(statusOf(world)).toBe("critical");
});

test("beside an older server, no lease begins or expires", async () => {
  const world = await leased();
  const [local] = world.members;
  world.members.push({ ...local!, name: "old", tags: { ...local!.tags, ft_proconsul: "3" } });
  expect(await world.put("lease/register", web)).toContain(
    "requires all servers to run a current Proconsul: old",
  );
  await world.clock.pass(40_000);
  expect(statusOf(world)).toBe("passing");
  world.members.pop();
  await world.clock.pass(11_000);
  expect(statusOf(world)).toBe("critical");
  expect(await new LeaseWorld({ hasLeases: false }).put("lease/renew/n/web")).toStartWith(
    "501 A lease requires",
  );
});

test("a node goes only if a lease created it and nothing else is on it", async () => {
  const world = await leased();
  await world.put("lease/register", { ...web, Address: "10.9.9.9", Service: { Name: "db" } });
  expect(getNode(world.store, "n")?.Address).toBe("10.1.2.3");
  await world.put("catalog/register", { Node: "kept", Address: "10.0.0.1" });
  await world.put("lease/register", { ...web, Node: "kept" });
  expect(await world.put("lease/revoke/kept/web")).toBe("200 true");
  expect(await world.put("lease/revoke/n/web")).toBe("200 true");
  expect(await world.put("lease/revoke/n/web")).toBe("200 false");
  expect(world.nodeNames).toEqual(["kept", "n"]);
  await world.put("catalog/deregister", { Node: "n", ServiceID: "db" });
  await world.clock.pass(61_000);
  expect(world.nodeNames).toEqual(["kept"]);
});

test("a registration that races with the node's last revocation keeps the node", async () => {
  const world = await leased();
  await Promise.all([
    world.put("lease/revoke/n/web"),
    world.put("lease/register", { ...web, Service: { Name: "db" } }),
  ]);
  expect(world.check("n", "lease:db")?.Status).toBe("passing");
});

test("registering again keeps the results of unchanged checks, and drops the omitted ones", async () => {
  const world = await leased({
    ...web,
    Service: { Name: "web", Checks: [{ ...probe, Status: "passing" }, probe] },
  });
  expect(world.check("n", "lease:web:2")).toMatchObject({ Status: "critical", Type: "http" });
  await world.put("lease/register", { ...web, Service: { Name: "web", Check: probe } });
  expect([world.check("n", "lease:web:1")?.Status, world.check("n", "lease:web:2")]).toEqual([
    "passing",
    undefined,
  ]);
});

test.each<[string, object]>([
  ["belongs to an agent", { Node: "agent" }],
  ["belongs to an agent", { Node: "SERVER-1" }],
  ["is registered without a lease", { Node: "plain" }],
  ["is registered without a lease", { Node: "plain", Service: { Name: "web", ID: "WEB" } }],
  ["belongs to another service", { Service: { Name: "db", ID: "web" } }],
  ['check ID "lease:db" on node "plain" is in use', { Node: "plain", Service: { Name: "db" } }],
])("a lease takes over nothing that %s", async (reason, change) => {
  const world = await leased();
  await world.put("catalog/register", { Node: "agent", Address: "a", Check: { CheckID: "serfHealth" } });
  await world.put("catalog/register", {
    Node: "plain",
    Address: "a",
    Service: { Service: "web" },
    Check: { CheckID: "lease:db" },
  });
  const { lastIndex } = world;
  const response = await world.put("lease/register", { ...web, ...change });
  expect([response.slice(0, 18), response.includes(reason), world.lastIndex]).toEqual([
    "409 Lease conflict",
    true,
    lastIndex,
  ]);
});

test("only creating or changing the node requires node:write", async () => {
  const world = new LeaseWorld();
  const token = 'service "web" { policy = "write" }';
  expect(await world.put("lease/register", web, token)).toStartWith("403");
  await world.put("lease/register", web);
  expect(await world.put("lease/register", web, token)).toStartWith("200");
  expect(await world.put("lease/register", { ...web, Address: "10.6.6.6" }, token)).toStartWith("403");
  for (const verb of ["renew", "revoke"]) {
    expect(await world.put(`lease/${verb}/n/web`, "", 'service "db" { policy = "write" }')).toBe(
      "403 Permission denied",
    );
    expect(await world.put(`lease/${verb}/n/web`, "", token)).toStartWith("200");
  }
});

test.each<[string, object]>([
  ['TTL must be between "1s" and "24h"', { TTL: undefined }],
  ["TTL must be between", { TTL: "25h" }],
  ["DeregisterAfter must be between", { DeregisterAfter: "-1s" }],
  ["Service.Name is missing", { Service: {} }],
  ["is reserved", { Service: { Name: "consul" } }],
  ["must not contain a slash", { Node: "a/b" }],
  ["Address must be", { Address: "0.0.0.0" }],
  ["NodeMeta: ", { NodeMeta: { "a b": "c" } }],
  ["Status must be", { Status: "fine" }],
  ['unknown field "Tag"', { Service: { Name: "web", Tag: "a" } }],
  ["never run as external checks", { Service: { Name: "web", Check: { ...probe, Args: ["true"] } } }],
  ["has no HTTP", { Service: { Name: "web", Check: { AliasService: "db" } } }],
  ["in the lease's renewals", { Service: { Name: "web", Check: { TTL: "5s" } } }],
  ["Damping requires an agent", { Service: { Name: "web", Check: { ...probe, Damping: {} } } }],
  ["form a URL path", { Node: ".." }],
  ["form a URL path", { Service: { Name: "web", ID: "http://a" } }],
  ["form a URL path", { Service: { Name: "a/./b" } }],
  ["no thresholds", { Service: { Name: "web", Check: { ...probe, FailuresBeforeCritical: 2 } } }],
  ["at most 16 checks", { Service: { Name: "web", Checks: Array.from({ length: 17 }, () => probe) } }],
  ["SidecarService requires an agent", { Service: { Name: "web", Connect: { SidecarService: {} } } }],
])("a registration is refused: %s", async (reason, change) => {
  const response = await new LeaseWorld().put("lease/register", { ...web, ...change });
  expect(response).toStartWith("400");
  expect(response).toContain(reason);
});

test("two processes of one service on one host get a lease each", async () => {
  const world = new LeaseWorld();
  const register = (Port: number, ID = ""): Promise<string> =>
    world.put("lease/register", { TTL: "1m", Service: { Name: "web", ID, Port } });
  const instances = (): readonly string[] =>
    services
      .all(world.store)
      .map(({ row }) => row)
      .map(({ ID, Port }) => `${ID} ${Port}`);
  expect(await register(8001)).toContain('"ID":"lease-10-1-2-3/web"');
  expect(await register(8002)).toContain('"ID":"lease-10-1-2-3/web-8002"');
  await register(8001);
  expect(instances()).toEqual(["web 8001", "web-8002 8002"]);
  await world.put("lease/revoke/lease-10-1-2-3/web");
  await register(8002);
  expect(instances()).toEqual(["web-8002 8002"]);
  await register(9000, "web-8002");
  expect(instances()).toEqual(["web-8002 9000"]);
});

test("catalog writes and transactions cannot create a lease, or change its durations", async () => {
  const world = await leased();
  await world.put("catalog/register", { Node: "n", SkipNodeUpdate: true, Service: { Service: "db" } });
  const write = (ServiceID: string, TTL: string): Promise<readonly string[]> => {
    const Definition = { TTL, DeregisterCriticalServiceAfter: "20s" };
    const Check = { Node: "n", CheckID: `lease:${ServiceID}`, ServiceID, Type: "lease", Definition };
    return Promise.all([
      world.put("catalog/register", { Node: "n", SkipNodeUpdate: true, Check }),
      world.put("txn", [{ Check: { Verb: "set", Check } }]),
    ]);
  };
  for (const response of [...(await write("db", "10s")), ...(await write("web", "1000h"))]) {
    expect(response).toContain("must be registered with /v1/lease/register");
  }
  for (const response of await write("web", "10s")) expect(response).toStartWith("200");
});

test("the time in which the leader is cut off does not count against a lease", async () => {
  const world = await leased();
  const { consensus } = world.context;
  const status = consensus.status.bind(consensus);
  consensus.status = () => ({ ...status(), isCutOff: true });
  await world.clock.pass(5_000);
  consensus.status = status;
  await world.clock.pass(9_000);
  expect(statusOf(world)).toBe("passing");
  await world.clock.pass(3_000);
  expect(statusOf(world)).toBe("critical");
});
