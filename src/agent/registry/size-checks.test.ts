import { expect, test } from "bun:test";
import { silentLog, type Log } from "../../lib/log.ts";
import { settled } from "../../lib/testing/manual-clock.ts";
import { rejection } from "../../lib/testing/rejection.ts";
import { RulesWorld } from "../../server/testing/rules.ts";
import { getService, nodeChecks, servicesOfNode } from "../../state/catalog/tables.ts";
import { ServiceUpdate } from "../../wire/definitions/service-update.ts";
import { ServiceConnect, ServiceDefinition } from "../../wire/definitions/service.ts";
import type { RpcMethod } from "../../wire/rpc/method.ts";
import type { AgentDefinitions } from "../settings.ts";
import { addCheck, addService, FakeCatalog, testAgent, testSettings } from "../testing/kit.ts";

const node = testSettings.nodeName;
const long = (length: number): string => "a".repeat(length);
/** With the names, 64 checks repeat nearly 16 MiB. */
const tag = long(256 * 1024 - 64);
const TTL = 600e9;
const ttlChecks = (count: number) => Array.from({ length: count }, () => ({ TTL }));
const configuredChecks = (count: number) => Array.from({ length: count }, () => ({ TTL: "10m" }));

class LeaderCatalog extends FakeCatalog {
  readonly world = new RulesWorld();

  override call<Q, R>(method: RpcMethod<Q, R>, request: Q): Promise<R> {
    this.calls.push({ name: method.name, request });
    return this.world.server.call(method, request);
  }
}

type Configured = Partial<AgentDefinitions["services"][number]> & { readonly Name: string };

function definitionsOf(services: readonly Configured[]): AgentDefinitions {
  const defaults = { Weights: { Passing: 1, Warning: 1 }, Checks: [] };
  return { services: services.map((service) => ({ ...defaults, ...service })), checks: [] };
}

async function started(services: readonly Configured[] = []) {
  const catalog = new LeaderCatalog();
  await settled();
  const warnings: string[] = [];
  const log: Log = { ...silentLog, warn: (message) => void warnings.push(message), named: () => log };
  const parts = testAgent({ catalog, log, settings: { definitions: definitionsOf(services) } });
  await parts.agent.start();
  await parts.agent.synced();

  const { store } = catalog.world;
  return {
    ...parts,
    store,
    sizeWarnings: () => warnings.filter((one) => one.startsWith("the servers refuse")).length,
    serviceIds: () => servicesOfNode(store, node).map(({ ID }) => ID),
    checks: () => nodeChecks(store, node),
    [Symbol.asyncDispose]: () => parts.agent.stop(),
  };
}

test.each<[string, Partial<ServiceDefinition>, Parameters<typeof addService>[2]]>([
  ["a service's name", { Name: long(1025) }, []],
  ["a service's ID", { Name: "web", ID: long(2049) }, []],
  ["a check's ID", { Name: "web" }, [{ TTL, CheckID: long(4097) }]],
  ["times its number of checks", { Name: "web", Tags: [tag] }, ttlChecks(65)],
  // Planning would copy the ID for each check.
  ["times its number of checks", { Name: "web", ID: long(250_000) }, ttlChecks(5_000)],
])("the API refuses %s, and registers nothing", async (message, service, checks) => {
  await using parts = await started();
  expect(await rejection(addService(parts, service, checks))).toThrow(message);
  expect(parts.agent.state.allServices()).toEqual([]);
});

test("the servers accept all limits together, with a sidecar and maintenance", async () => {
  await using parts = await started();
  const [ID, Name] = [long(2048), long(1024)];
  const Tags = [long(256 * 1024 - 8 - node.length - ID.length - Name.length)];
  const Connect = ServiceConnect.make({ SidecarService: ServiceDefinition.make({}) });
  await addService(parts, { ID, Name, Tags, Port: 80, Connect }, [
    ...ttlChecks(63),
    { TTL, CheckID: long(4096) },
  ]);
  await parts.agent.registrar.setServiceMaintenance(ID, { enable: true, reason: "", token: "" });

  expect(parts.serviceIds()).toEqual([ID, `${ID}-sidecar-proxy`]);
  expect(parts.checks()).toHaveLength(64 + 1 + 2);
  expect(await rejection(addCheck(parts, { TTL }, ID))).toThrow("Size limit exceeded");
});

test("an update cannot add tags that too many checks would repeat", async () => {
  await using parts = await started();
  const ID = long(2048);
  await addService(parts, { ID, Name: "web" }, ttlChecks(2_000));
  const update = ServiceUpdate.make({ AddTags: [long(7_000)] });
  const updated = parts.agent.registrar.updateService(ID, update, { token: "" });
  expect(await rejection(updated)).toThrow("Size limit exceeded");
});

test("a start only warns, and a refused row blocks no other", async () => {
  await using parts = await started([
    { ID: "long-name", Name: long(1025), Checks: configuredChecks(1) },
    {
      Name: "long-check",
      Checks: [
        { TTL: "10m", CheckID: long(4097) },
        { TTL: "10m", CheckID: "short" },
      ],
    },
    { Name: "many", Tags: [tag], Checks: configuredChecks(66) },
    { Name: "web" },
  ]);

  expect(parts.sizeWarnings()).toBe(3);
  expect(parts.serviceIds()).toEqual(["long-check", "many", "web"]);
  expect(parts.checks()).toHaveLength(1 + 64);
  // No accepted write registered an instance without its checks.
  const { CreateIndex } = getService(parts.store, node, "long-check") ?? {};
  expect(parts.checks().find(({ CheckID }) => CheckID === "short")?.CreateIndex).toBe(CreateIndex);
});

test("after a reload with refused tags, the checks still report, and the API accepts the same definition", async () => {
  const web = { Name: "web", Checks: configuredChecks(70) };
  await using parts = await started([web]);
  await parts.agent.reload(definitionsOf([{ ...web, Tags: [tag] }]));
  await parts.agent.registrar.reportTtl("service:web:1", { status: "passing", output: "", token: "" });
  await parts.agent.synced();

  expect(parts.sizeWarnings()).toBe(1);
  expect(getService(parts.store, node, "web")?.Tags ?? []).toEqual([]);
  expect(parts.checks().filter(({ Status }) => Status === "passing")).toHaveLength(1);
  await addService(parts, { Name: "web", Tags: [tag] }, ttlChecks(70));
});

test("the API refuses a node's check or an instance that would multiply the other too much", async () => {
  await using parts = await started(Array.from({ length: 7 }, (_, at) => ({ Name: `s${at}` })));
  const refusal = "a node's fields and checks, times its number of instances";
  const Notes = long(8 * 1024 * 1024 - 4096);
  await addCheck(parts, { CheckID: "a", Name: "a", TTL, Notes });
  expect(await rejection(addCheck(parts, { CheckID: "b", Name: "b", TTL, Notes }))).toThrow(refusal);

  await addService(parts, { Name: "last" }, []);
  expect(await rejection(addService(parts, { Name: "beyond" }, []))).toThrow(refusal);
  await addService(parts, { Name: "last", Port: 1 }, []);
  await parts.agent.synced();
  expect(parts.serviceIds()).toHaveLength(8);
});
