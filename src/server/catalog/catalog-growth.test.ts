import { describe, expect, test } from "bun:test";
import { ManualClock, settled } from "../../lib/testing/manual-clock.ts";
import { rejection } from "../../lib/testing/rejection.ts";
import { restoreRegistration } from "../../state/catalog/nodes.ts";
import { checksOfService, getService } from "../../state/catalog/tables.ts";
import { StateStore } from "../../state/store/store.ts";
import { register } from "../../state/testing/at-once.ts";
import { ConnectProxyConfig, Upstream } from "../../wire/definitions/proxy.ts";
import { NodeService } from "../../wire/definitions/service.ts";
import { RpcError } from "../../wire/rpc/method.ts";
import { catalogDeregister, txnApply } from "../../wire/rpc/methods.ts";
import { DeregisterRequest, HealthCheck, Node, RegisterRequest } from "../../wire/structs/catalog.ts";
import { TxnOp, TxnRequest } from "../../wire/txn/structs.ts";
import { HeldLog } from "../testing/held-log.ts";
import { RulesWorld } from "../testing/rules.ts";

const long = (length: number): string => "a".repeat(length);
/** With the names, each check repeats 256 KiB, so 64 checks reach the limit. */
const tag = long(256 * 1024 - 16);

function instance({
  node = "n1",
  ID = "web",
  name = "web",
  Tags = [] as string[],
  checkIds = ["c"],
}): RegisterRequest {
  return RegisterRequest.make({
    Node: node,
    Address: "192.0.2.1",
    Service: NodeService.make({ ID, Service: name, Tags }),
    Checks: checkIds.map((CheckID) =>
      HealthCheck.make({ Node: node, CheckID, ServiceID: ID, Status: "passing" }),
    ),
  });
}

/** Has one more upstream from the central defaults. */
function proxy(count: number): RegisterRequest {
  const Upstreams = ids(count + 1).map((DestinationName, at) =>
    Upstream.make({ DestinationName, LocalBindPort: at, CentrallyConfigured: at === 0 }),
  );
  const Proxy = ConnectProxyConfig.make({ DestinationServiceName: "db", Upstreams });
  const Service = NodeService.make({ Kind: "connect-proxy", ID: "web", Service: "web", Port: 1, Proxy });
  return { ...instance({}), Service };
}

const ids = (count: number): string[] => Array.from({ length: count }, (_, at) => `c${at}`);

function opsOf({ Node: name, Service, Checks }: RegisterRequest, Verb = "set"): TxnOp[] {
  return [
    TxnOp.make({ Node: { Verb: "set", Node: Node.make({ Node: name, Address: "192.0.2.1" }) } }),
    ...(Checks ?? []).flatMap((Check) =>
      Check && Verb !== "set" ? TxnOp.make({ Check: { Verb, Check } }) : [],
    ),
    TxnOp.make({ Service: { Verb, Node: name, Service: Service ?? NodeService.zero } }),
    ...(Checks ?? []).flatMap((Check) =>
      Check && Verb === "set" ? TxnOp.make({ Check: { Verb, Check } }) : [],
    ),
  ];
}

async function transact(world: RulesWorld, Ops: TxnOp[]): Promise<void> {
  const { Errors } = await world.server.call(txnApply, TxnRequest.make({ Ops }));
  if (Errors?.[0] !== undefined) throw new Error(Errors[0].What);
}

async function leader(stored?: RegisterRequest): Promise<RulesWorld> {
  const world = new RulesWorld();
  await settled();
  if (stored !== undefined) expect(register(world.store, 1, stored)).toBeUndefined();
  world.store.commit();
  return world;
}

describe.each([
  {
    route: "a registration",
    write: (world: RulesWorld, request: RegisterRequest) => world.register(request),
    remove: (world: RulesWorld, { Node: node, Service }: RegisterRequest) =>
      world.server.call(
        catalogDeregister,
        DeregisterRequest.make({ Node: node, ServiceID: Service?.ID ?? "" }),
      ),
  },
  {
    route: "a transaction",
    write: (world: RulesWorld, request: RegisterRequest) => transact(world, opsOf(request)),
    remove: (world: RulesWorld, request: RegisterRequest) => transact(world, opsOf(request, "delete")),
  },
])("$route", ({ write, remove }) => {
  test.each<[string, (extra: number) => RegisterRequest]>([
    ["a node's name may have at most 1024", (extra) => instance({ node: long(1024 + extra) })],
    ["a service's name may have at most 1024", (extra) => instance({ name: long(1024 + extra) })],
    ["a service's ID may have at most 2048", (extra) => instance({ ID: long(2048 + extra) })],
    ["a proxy may have at most 5000 upstreams", (extra) => proxy(5000 + extra)],
    ["a check's ID may have at most 4096", (extra) => instance({ checkIds: [long(4096 + extra)] })],
    ["checks, may have at most 16777216", (extra) => instance({ Tags: [tag], checkIds: ids(64 + extra) })],
    [
      "checks, may have at most 16777216",
      (extra) => instance({ Tags: [tag + long(extra)], checkIds: ids(64) }),
    ],
  ])("refuses only growth: %s", async (message, sized) => {
    const empty = await leader();
    expect(await rejection(write(empty, sized(1)))).toThrow(message);
    await write(empty, sized(0));
    expect(await rejection(write(empty, sized(1)))).toThrow(message);

    const stored = sized(1);
    const { Node: node, Service } = stored;
    const world = await leader(stored);
    expect(await rejection(write(world, sized(2)))).toThrow(message);

    const failed = stored.Checks?.map((check) => check && { ...check, Status: "critical" }) ?? [];
    await write(world, { ...stored, Service: Service && { ...Service, Port: 80 }, Checks: failed });
    const ServiceID = Service?.ID ?? "";
    const maintenance = HealthCheck.make({
      Node: node,
      CheckID: `_service_maintenance:${ServiceID}`,
      ServiceID,
    });
    await write(world, { ...stored, Checks: [maintenance] });
    const statuses = checksOfService(world.store, node, ServiceID).map(({ Status }) => Status);
    expect(statuses).toEqual(Array.from({ length: failed.length + 1 }, () => "critical"));

    await remove(world, stored);
    expect(getService(world.store, node, ServiceID)).toBeUndefined();
  });

  test("counts the stored checks, but not those of maintenance and drains", async () => {
    const checkIds = [...ids(63), "_service_maintenance:web", "_service_maintenance:web:drain"];
    const world = await leader(instance({ Tags: [tag], checkIds }));
    await write(world, instance({ Tags: [tag], checkIds: ["next", "next"] }));
    expect(await rejection(write(world, instance({ Tags: [tag], checkIds: ["last"] })))).toThrow(
      "Size limit",
    );
    expect(await rejection(write(world, instance({ Tags: [tag, ""], checkIds: [] })))).toThrow("Size limit");
  });

  test.each([
    ["tags, then checks", { Tags: [tag], checkIds: [] }, { checkIds: ids(65) }],
    ["checks, then tags", { checkIds: ids(65) }, { Tags: [tag], checkIds: [] }],
    ["checks, then others", { Tags: [tag], checkIds: ids(64) }, { Tags: [tag], checkIds: ["other"] }],
  ])("counts a write in flight until it ends: %s", async (_, first, second) => {
    const world = await leader(instance({ checkIds: [] }));
    const log = new HeldLog({ clock: new ManualClock(), context: world });
    const held = await log.observe(write(world, instance(first)));
    expect((await log.observe(write(world, instance(second)))).state).toContain("Size limit exceeded");
    const repeated = await log.observe(write(world, instance(first)));
    expect([held.state, repeated.state]).toEqual(["waiting", "waiting"]);

    for (const end of log.inFlight.splice(0)) end(new RpcError("failed"));
    await settled();
    const next = await log.observe(write(world, instance(second)));
    await log.commit();
    expect(next.state).toBe("done");
    expect(world.server.context.catalogGrowth.size).toBe(0);
  });

  test("counts a check that moves from another service", async () => {
    const world = await leader(instance({ Tags: [tag], checkIds: ids(64) }));
    await write(world, instance({ ID: "db", checkIds: ["moving"] }));
    expect(await rejection(write(world, instance({ Tags: [tag], checkIds: ["moving"] })))).toThrow(
      "Size limit",
    );
  });
});

test("a stored node with a long name gains few checks of its own", async () => {
  const node = long(256 * 1024);
  const world = await leader(instance({ node }));
  const withChecks = (count: number) =>
    world.register({
      Node: node,
      Checks: ids(count).map((id) => HealthCheck.make({ CheckID: `own-${id}` })),
    });
  expect(await rejection(withChecks(65))).toThrow("Size limit exceeded");
  await withChecks(2);
});

test("restored checks share their tags with their service, or with each other", () => {
  const store = new StateStore();
  const { Checks, ...request } = instance({ Tags: ["new"], checkIds: ids(4) });
  const tags = [["old"], ["new"], ["old"], ["other"]];
  const tagged = Checks?.map((check, at) => check && { ...check, ServiceTags: tags[at] ?? [] }) ?? [];
  restoreRegistration(store, 1, { ...request, Checks: tagged });

  const restored = checksOfService(store, "n1", "web").map(({ ServiceTags }) => ServiceTags);
  expect(restored).toEqual(tags);
  expect(restored[1]).toBe(getService(store, "n1", "web")?.Tags ?? []);
  expect(restored[2]).toBe(restored[0] ?? []);
});
