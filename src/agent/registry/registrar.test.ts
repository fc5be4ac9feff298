import { describe, expect, test } from "bun:test";
import type { Access } from "../../acl/access.ts";
import { allowAll, type Authorizer } from "../../acl/authorizer.ts";
import { mayOnly, testAccess } from "../../acl/testing/kit.ts";
import { silentLog, type LogFields } from "../../lib/log.ts";
import { settled } from "../../lib/testing/manual-clock.ts";
import { rejection } from "../../lib/testing/rejection.ts";
import { CheckType } from "../../wire/definitions/check.ts";
import { ServiceConnect, ServiceDefinition } from "../../wire/definitions/service.ts";
import type { AgentDefinitions } from "../settings.ts";
import {
  addCheck,
  addService,
  MemoryFiles,
  testAgent,
  type TestAgent,
  type TestAgentOptions,
} from "../testing/kit.ts";

const denyAll = mayOnly(() => false);
const ttl = { TTL: 3_600e9 };
const withSidecar = {
  Port: 80,
  Connect: ServiceConnect.make({ SidecarService: ServiceDefinition.make({}) }),
};
const configured = (Name: string, Port = 1) => ({
  Name,
  Port,
  Weights: { Passing: 1, Warning: 1 },
  Checks: [],
});

/** Fails the changes of the kinds in `failing`. */
class FailingFiles extends MemoryFiles {
  failing: readonly string[] = [];
  override write(kind: string, id: string, text: string): Promise<void> {
    return this.failing.includes(kind) ? Promise.reject(new Error("EIO")) : super.write(kind, id, text);
  }
  override remove(kind: string, id: string): Promise<void> {
    return this.failing.includes(kind) ? Promise.reject(new Error("EIO")) : super.remove(kind, id);
  }
}

async function started(options: TestAgentOptions = {}): Promise<TestAgent> {
  const parts = testAgent(options);
  await parts.agent.start();
  await parts.agent.synced();
  return parts;
}

function ports({ agent }: TestAgent): Record<string, number> {
  return Object.fromEntries(agent.state.allServices().map(({ ID, Port }) => [ID, Port]));
}

describe("concurrent calls", () => {
  test("the last one wins, also after a restart", async () => {
    const files = new MemoryFiles();
    const first = await started({ files });
    await Promise.all([
      addService(first, "gone", [ttl]),
      first.agent.registrar.deregisterService("gone", ""),
      addService(first, { Name: "two", Port: 1 }, [ttl]),
      addService(first, { Name: "two", Port: 2 }),
    ]);
    expect([ports(first), ports(await started({ files }))]).toEqual([{ two: 2 }, { two: 2 }]);
    expect([...first.catalog.services.values()]).toMatchObject([{ ID: "two", Port: 2 }]);
  });

  test("a slow token delays only later calls for the same service, even if it is denied", async () => {
    const slow = Promise.withResolvers<Authorizer>();
    const access = {
      authorizerNow: (secret: string) => (secret === "" ? allowAll : undefined),
      authorizer: (_secret: string) => slow.promise,
    } as Access;
    const parts = await started({ access });
    await addService(parts, { Name: "web", Port: 1 });
    const refused = rejection(parts.agent.registrar.deregisterService("web", "slow"));
    const behind = addService(parts, { Name: "web", Port: 2 });
    await addService(parts, { Name: "db", Port: 3 });
    expect(ports(parts)).toEqual({ web: 1, db: 3 });
    slow.resolve(denyAll);
    expect(await refused).toThrow("Permission denied");
    await behind;
    expect(ports(parts)).toEqual({ web: 2, db: 3 });
  });

  test("share one round of writes: all checks, then all services", async () => {
    const files = new MemoryFiles();
    const parts = await started({ files });
    await Promise.all(["a", "b"].map((name) => addService(parts, name, [ttl])));
    expect([...files.stored.keys()]).toEqual([
      "checks:service:a",
      "checks:service:b",
      "services:a",
      "services:b",
    ]);
  });

  test("a removal during startup applies to the restored state", async () => {
    const files = new MemoryFiles();
    await addService(await started({ files }), "web", [ttl]);
    const parts = testAgent({ files });
    await Promise.all([parts.agent.start(), parts.agent.registrar.removeService("web")]);
    expect([ports(parts), files.stored.size]).toEqual([{}, 0]);
  });
});

test("node maintenance needs node:write", async () => {
  const { agent } = await started({ access: testAccess(() => denyAll) });
  const call = agent.registrar.setNodeMaintenance({ enable: true, reason: "", token: "" });
  expect(await rejection(call)).toThrow("node:write");
  expect(agent.state.allChecks()).toEqual([]);
});

test("a service is not registered if its sidecar is refused", async () => {
  const files = new MemoryFiles();
  const parts = await started({ files, settings: { sidecarPorts: undefined } });
  expect(await rejection(addService(parts, { Name: "web", ...withSidecar }))).toThrow(
    "auto-assignment disabled",
  );
  expect([ports(parts), files.stored.size]).toEqual([{}, 0]);
});

describe("a configured sidecar at the start", () => {
  const web = { ...configured("web", 80), Connect: { Native: false, SidecarService: configured("", 0) } };
  const startedWith = (files: MemoryFiles, services: AgentDefinitions["services"]): Promise<TestAgent> =>
    started({ files, settings: { definitions: { services, checks: [] } } });

  test("avoids the ports of restored services and of later definitions", async () => {
    const files = new MemoryFiles();
    await addService(await started({ files }), { Name: "db", ...withSidecar });
    expect(ports(await startedWith(files, [web, configured("fixed", 21_001)]))).toMatchObject({
      "db-sidecar-proxy": 21_000,
      fixed: 21_001,
      "web-sidecar-proxy": 21_002,
    });
  });

  test("may take the port of a registration that a definition replaces", async () => {
    const files = new MemoryFiles();
    await addService(await started({ files }), { Name: "db", Port: 21_000 });
    expect(ports(await startedWith(files, [web, configured("db")]))["web-sidecar-proxy"]).toBe(21_000);
  });
});

test("an upstream cannot have its sidecar's port, and an assigned port avoids the upstreams", async () => {
  const parts = await started({ settings: { sidecarPorts: { min: 21_000, max: 21_001 } } });
  const register = (sidecar: { Port?: number; Address?: string }): Promise<void> => {
    const Proxy = { Upstreams: [{ DestinationName: "db", LocalBindPort: 21_000 }] };
    const SidecarService = ServiceDefinition.fromJson({ ...sidecar, Proxy }, "");
    return addService(parts, { Name: "web", Port: 80, Connect: ServiceConnect.make({ SidecarService }) });
  };
  expect(await rejection(register({ Port: 21_000 }))).toThrow(
    'upstream "db" cannot use local_bind_port 21000',
  );
  await register({ Port: 21_000, Address: "10.0.0.1" });
  await register({});
  expect(ports(parts)).toEqual({ web: 80, "web-sidecar-proxy": 21_001 });
});

test("a service re-registered after being reaped gets the full timeout again", async () => {
  const parts = await started();
  const register = (): Promise<void> =>
    addService(parts, "web", [{ ...ttl, DeregisterCriticalServiceAfter: 60e9 }]);
  // Without servers the removed rows stay in the table.
  parts.catalog.failure = new Error("no servers");
  await register();
  await parts.clock.pass(91_000);
  expect(ports(parts)).toEqual({});
  await register();
  await parts.clock.pass(31_000);
  expect(ports(parts)).toEqual({ web: 0 });
});

test("defaults that arrive after stop are dropped silently", async () => {
  const errors: string[] = [];
  const log = { ...silentLog, error: (message: string) => void errors.push(message) };
  const definitions = {
    services: [{ ...configured("web"), Connect: { SidecarService: configured("") } }],
    checks: [],
  };
  const { agent, clock } = await started({ log, settings: { centralServiceConfig: true, definitions } });
  await agent.registrar.stop();
  await clock.pass(10_000);
  expect(errors).toEqual([]);
});

describe("disk errors", () => {
  test("a removal that failed is not reported as unknown until it is saved", async () => {
    const files = new FailingFiles();
    const parts = await started({ files });
    await addService(parts, "web", [ttl]);
    const deregister = (): Promise<void> => parts.agent.registrar.deregisterService("web", "");
    files.failing = ["services"];
    expect(await rejection(deregister())).toThrow("EIO");
    expect(await rejection(deregister())).toThrow("EIO");
    expect([...files.stored.keys()]).toEqual(["checks:service:web", "services:web"]);
    files.failing = [];
    expect(await rejection(deregister())).toThrow('Unknown service ID "web"');
    expect(files.stored.size).toBe(0);
  });

  test("a service is not saved without its checks, and both are saved later", async () => {
    const files = new FailingFiles();
    const parts = await started({ files });
    files.failing = ["checks"];
    expect(await rejection(addService(parts, "web", [ttl]))).toThrow("EIO");
    expect(files.stored.size).toBe(0);
    files.failing = [];
    await parts.clock.pass(5_000);
    expect([...files.stored.keys()]).toEqual(["checks:service:web", "services:web"]);
  });

  test("a TTL update succeeds despite a write error, and the next one rewrites the file", async () => {
    const files = new FailingFiles();
    const parts = await started({ files });
    await addCheck(parts, ttl);
    const report = { status: "passing", output: "", token: "" };
    files.failing = ["checks/state"];
    await parts.agent.registrar.reportTtl("c", report);
    files.failing = [];
    expect(parts.agent.registrar.reportTtl("c", report)).toBeUndefined();
    await settled();
    expect((await started({ files })).agent.state.check("c")?.Status).toBe("passing");
  });
});

describe("reloads", () => {
  test("of two concurrent reloads, the later wins", async () => {
    const parts = await started();
    const many = Array.from({ length: 200 }, (_, at) => configured(`s${at}`));
    const order: string[] = [];
    await Promise.all([
      parts.agent.reload({ services: many, checks: [] }, () => order.push("older")),
      parts.agent.reload({ services: [configured("s199", 2)], checks: [] }, () => order.push("newer")),
    ]);
    expect([ports(parts), order]).toEqual([{ s199: 2 }, ["older", "newer"]]);
  });

  test("an API registration that the configuration replaced is not restored", async () => {
    const files = new MemoryFiles();
    const parts = await started({ files });
    await addService(parts, { Name: "web", Port: 1 });
    await parts.agent.reload({ services: [configured("web", 2)], checks: [] });
    expect(ports(await started({ files }))).toEqual({});
  });

  test("a check may move to a service defined before its former one", async () => {
    const Checks = [{ CheckID: "c", TTL: "1h" }];
    const definitions = { services: [configured("a"), { ...configured("b"), Checks }], checks: [] };
    const { agent } = await started({ settings: { definitions } });
    await agent.reload({ services: [{ ...configured("a"), Checks }, configured("b")], checks: [] });
    expect(agent.state.check("c")?.ServiceID).toBe("a");
  });

  test("nothing changes if the ports for sidecars run out", async () => {
    const parts = await started({ settings: { sidecarPorts: { min: 21_000, max: 21_000 } } });
    const services = ["a", "b"].map((name) => ({
      ...configured(name),
      Connect: { SidecarService: configured("", 0) },
    }));
    expect(await rejection(parts.agent.reload({ services, checks: [] }))).toThrow("none left");
    expect(ports(parts)).toEqual({});
  });
});

describe("ids that the catalog shares", () => {
  const mine = mayOnly((right, name) => right === "service:write" && name === "mine");
  const access = testAccess((secret) => (secret === "" ? allowAll : mine));

  test.each([
    ["VICTIM", "own"],
    ["Consul", "own"],
    ["own", "SERVICE:victim"],
    ["own", "Disk"],
    ["own", "serfhealth"],
    ["own", "_node_maintenance"],
    ["own", "_service_maintenance:Victim"],
  ])("the service %s with the check %s needs the right to the owner", async (ID, CheckID) => {
    const parts = await started({ access });
    await addService(parts, "Victim", [ttl]);
    await addCheck(parts, { Name: "disk", ...ttl });
    const definition = ServiceDefinition.make({
      Name: "mine",
      ID,
      Checks: [CheckType.make({ CheckID, ...ttl })],
    });
    const options = { token: "mine", replaceExistingChecks: false };
    expect(await rejection(parts.agent.registrar.registerService(definition, options))).toThrow(
      "Permission denied",
    );
  });

  test("maintenance mode does not take another service's check for its own", async () => {
    const parts = await started();
    const CheckID = "_service_maintenance:web";
    await addService(parts, "other", [{ CheckID, ...ttl }]);
    await addService(parts, "web");
    const ownerAfter = async (enable: boolean): Promise<string | undefined> => {
      await parts.agent.registrar.setServiceMaintenance("web", { enable, reason: "", token: "" });
      return parts.agent.state.check(CheckID)?.ServiceID;
    };
    expect([await ownerAfter(false), await ownerAfter(true)]).toEqual(["other", "web"]);
  });

  test("a removal leaves the service and the check that differ only in case", async () => {
    const parts = await started();
    await addService(parts, "web", [ttl]);
    await addService(parts, "Web", [ttl, { CheckID: "extra", ...ttl }]);
    await addCheck(parts, { Name: "EXTRA", ...ttl });
    await parts.agent.registrar.deregisterService("Web", "");
    expect([...parts.catalog.services.keys()]).toEqual(["web"]);
    expect([...parts.catalog.checks.keys()].sort()).toEqual(["EXTRA", "service:web"]);
  });
});

test("a check ID that two services use causes a warning that names both", async () => {
  const warnings: (LogFields | undefined)[] = [];
  const log = { ...silentLog, warn: (_message: string, fields?: LogFields) => void warnings.push(fields) };
  const checked = (name: string) => ({ ...configured(name), Checks: [{ CheckID: "c", TTL: "1h" }] });
  const definitions = { services: [checked("a"), checked("b")], checks: [] };
  const parts = await started({ log, settings: { definitions } });
  // Neither a move within the configuration nor a repeated registration is a conflict.
  await parts.agent.reload({ services: [checked("a"), configured("b")], checks: [] });
  await addService(parts, "api", [{ ...ttl, CheckID: "c" }]);
  await addService(parts, "api", [{ ...ttl, CheckID: "c" }]);
  expect(warnings).toEqual([
    { check: "c", previous_owner: "a", new_owner: "b" },
    { check: "c", previous_owner: "a", new_owner: "api" },
  ]);
});

test("warns once of an address that is neither an IP address nor a host name", async () => {
  const warned: unknown[] = [];
  const warn = (_: string, fields?: LogFields): void => void warned.push(fields?.["address"]);
  const log = { ...silentLog, warn };
  const parts = await started({ log });
  for (const Address of [
    "",
    "10.0.0.1",
    "::1",
    "1.example",
    "10.0.0.400",
    "10.0.0.400",
    "db:80",
    "10.0.0.1\n",
    "pg://u:pw@db",
  ]) {
    await addService(parts, { Name: "web", Address });
  }
  expect(warned.filter(Boolean)).toEqual(["10.0.0.400", "db:80", "10.0.0.1\n", "pg://u:hidden@db"]);
});

test("a check without a TTL can be registered as passing", async () => {
  const parts = await started();
  await addService(parts, "web", [{ TCP: "127.0.0.1:1", Interval: 10e9, Status: "passing" }]);
  expect(parts.agent.state.allChecks()).toMatchObject([{ Type: "tcp", Status: "passing" }]);
});
