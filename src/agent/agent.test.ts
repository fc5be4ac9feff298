import { rejection } from "../lib/testing/rejection.ts";
import { describe, expect, test } from "bun:test";
import { NoLeaderError } from "../ports/consensus.ts";
import { HealthCheck, type RegisterRequest } from "../wire/structs/catalog.ts";
import { NodeService } from "../wire/definitions/service.ts";
import { addCheck, addService, FakeCatalog, MemoryFiles, testAgent } from "./testing/kit.ts";

const seconds = (count: number): number => count * 1e9;

describe("anti-entropy", () => {
  test("registers the node, then a service with its check in one call", async () => {
    const parts = testAgent();
    await parts.agent.start();
    await parts.agent.synced();
    expect(parts.catalog.node?.Meta).toEqual({ "consul-network-segment": "", "consul-version": "1.16.4" });
    const before = parts.catalog.countOf("Catalog.Register");
    await addService(parts, "web", [{ TTL: seconds(10) }]);
    await parts.agent.synced();
    expect(parts.catalog.countOf("Catalog.Register")).toBe(before + 1);
    expect(parts.catalog.services.get("web")?.Weights).toEqual({ Passing: 1, Warning: 1 });
    expect(parts.catalog.checks.get("service:web")?.Status).toBe("critical");
    await parts.agent.stop();
    expect(parts.clock.timerCount).toBe(0);
  });

  test("a registration resolves once the servers have accepted or rejected it", async () => {
    const { agent, catalog } = testAgent();
    await agent.start();
    await agent.synced();
    const registering = addService({ agent }, "web");
    expect(catalog.services.has("web")).toBe(false);
    await registering;
    expect(catalog.services.has("web")).toBe(true);
    catalog.failure = new Error("no leader");
    await agent.registrar.deregisterService("web", "");
    expect(catalog.services.has("web")).toBe(true);
    // No sync is running, so this does not wait.
    await agent.registrar.removeService("web");
    await agent.stop();
    expect(await rejection(addService({ agent }, "x"))).toThrow("the agent is shutting down");
  });

  test("an unchanged state sends no RPC, and a status change sends one", async () => {
    const parts = testAgent();
    await parts.agent.start();
    await addService(parts, "web", [{ TTL: seconds(10) }]);
    void parts.agent.registrar.reportTtl("service:web", { status: "passing", output: "ok", token: "" });
    await parts.agent.synced();
    const before = parts.catalog.calls.length;
    for (let i = 0; i < 100; i += 1) {
      void parts.agent.registrar.reportTtl("service:web", { status: "passing", output: "ok", token: "" });
    }
    await parts.agent.synced();
    expect(parts.catalog.calls.length).toBe(before);
    void parts.agent.registrar.reportTtl("service:web", { status: "warning", output: "hm", token: "" });
    await parts.agent.synced();
    expect(parts.catalog.calls.length).toBe(before + 1);
    expect(parts.catalog.checks.get("service:web")?.Status).toBe("warning");
    await parts.agent.stop();
  });

  test("an output-only change is deferred by half the update interval", async () => {
    const parts = testAgent();
    await parts.agent.start();
    await addCheck(parts, { CheckID: "c", TTL: seconds(1000) });
    void parts.agent.registrar.reportTtl("c", { status: "passing", output: "one", token: "" });
    await parts.agent.synced();
    void parts.agent.registrar.reportTtl("c", { status: "passing", output: "two", token: "" });
    await parts.clock.pass(149_000);
    expect(parts.catalog.checks.get("c")?.Output).toBe("one");
    await parts.clock.pass(2_000);
    expect(parts.catalog.checks.get("c")?.Output).toBe("two");
    await parts.agent.stop();
  });

  test("deregisters catalog-only entries, except the consul service and serfHealth", async () => {
    const catalog = new FakeCatalog();
    for (const id of ["consul", "ghost"]) catalog.services.set(id, NodeService.make({ ID: id, Service: id }));
    for (const id of ["serfHealth", "old"]) {
      catalog.checks.set(id, HealthCheck.make({ Node: "n1", CheckID: id }));
    }
    const parts = testAgent({ catalog });
    await parts.agent.start();
    await parts.agent.synced();
    expect([...catalog.services.keys()]).toEqual(["consul"]);
    expect([...catalog.checks.keys()]).toEqual(["serfHealth"]);
    await parts.agent.stop();
  });

  test("a leaving agent stops syncing, including its node", async () => {
    const parts = testAgent();
    await parts.agent.start();
    await parts.agent.synced();
    const before = parts.catalog.countOf("Catalog.Register");
    parts.agent.leaving();
    await addService(parts, "web");
    parts.agent.serverUp();
    await parts.clock.pass(600_000);
    await parts.agent.synced();
    expect(parts.catalog.countOf("Catalog.Register")).toBe(before);
    await parts.agent.stop();
  });

  test("retries a failed sync after 15 seconds", async () => {
    const parts = testAgent();
    parts.catalog.failure = new NoLeaderError();
    await parts.agent.start();
    await addService(parts, "web");
    await parts.agent.synced();
    expect(parts.catalog.services.size).toBe(0);
    parts.catalog.failure = undefined;
    await parts.clock.pass(14_900);
    expect(parts.catalog.services.size).toBe(0);
    await parts.clock.pass(200);
    expect(parts.catalog.services.size).toBe(1);
    await parts.agent.stop();
  });

  test("the full sync mends what somebody else changed", async () => {
    const parts = testAgent();
    await parts.agent.start();
    await addService(parts, "web", [{ TTL: seconds(1000), Status: "passing" }]);
    await parts.agent.synced();
    parts.catalog.services.delete("web");
    parts.catalog.checks.delete("service:web");
    parts.catalog.node = null;
    await parts.clock.pass(61_000);
    expect(parts.catalog.services.has("web")).toBe(true);
    expect(parts.catalog.checks.get("service:web")?.Status).toBe("passing");
    expect(parts.catalog.node).not.toBeNull();
    await parts.agent.stop();
  });

  test("the first full sync does not allow stale reads, and a new leader triggers another soon", async () => {
    const parts = testAgent();
    await parts.agent.start();
    parts.agent.serverUp();
    await parts.agent.synced();
    const stale = (): readonly boolean[] =>
      parts.catalog.calls
        .filter(({ name }) => name === "Catalog.NodeServiceList")
        .map(({ request }) => (request as { readonly AllowStale: boolean }).AllowStale);
    expect(stale()).toEqual([false]);
    await parts.clock.pass(3_000);
    expect(stale()).toEqual([false, true]);
    await parts.agent.stop();
  });

  test("deregisters a service with its checks in one RPC", async () => {
    const parts = testAgent();
    await parts.agent.start();
    await addService(parts, "web", [{ TTL: seconds(10) }, { TTL: seconds(10) }]);
    await parts.agent.synced();
    await parts.agent.registrar.removeService("web");
    await parts.agent.synced();
    expect(parts.catalog.countOf("Catalog.Deregister")).toBe(1);
    expect(parts.catalog.checks.size).toBe(0);
    expect(parts.agent.state.checks.size).toBe(0);
    await parts.agent.stop();
  });
});

describe("checks", () => {
  test("a TTL check turns critical on expiry, and recovers", async () => {
    const parts = testAgent();
    await addCheck(parts, { CheckID: "c", TTL: seconds(2) });
    void parts.agent.registrar.reportTtl("c", { status: "passing", output: "fine", token: "" });
    await parts.clock.pass(1_500);
    void parts.agent.registrar.reportTtl("c", { status: "passing", output: "fine", token: "" });
    await parts.clock.pass(1_500);
    expect(parts.agent.state.check("c")?.Status).toBe("passing");
    await parts.clock.pass(600);
    expect(parts.agent.state.check("c")).toMatchObject({
      Status: "critical",
      Output: "TTL expired (last output before timeout follows): fine",
    });
    void parts.agent.registrar.reportTtl("c", { status: "passing", output: "", token: "" });
    await parts.clock.pass(2_100);
    expect(parts.agent.state.check("c")).toMatchObject({ Status: "critical", Output: "TTL expired" });
  });

  test("truncates long TTL output", async () => {
    const parts = testAgent();
    await addCheck(parts, { CheckID: "c", TTL: seconds(2), OutputMaxSize: 10 });
    void parts.agent.registrar.reportTtl("c", { status: "passing", output: "o".repeat(50), token: "" });
    expect(parts.agent.state.check("c")?.Output).toBe(`${"o".repeat(10)} ... (captured 10 of 50 bytes)`);
  });

  test("an HTTP check counts failures before it turns critical", async () => {
    let status = 200;
    const output = { tail: new TextEncoder().encode("hi"), bytesTotal: 2 };
    const parts = testAgent({ io: { http: () => Promise.resolve({ status, statusText: "S", output }) } });
    await addCheck(parts, {
      CheckID: "c",
      HTTP: "http://h/",
      Interval: seconds(1),
      FailuresBeforeCritical: 3,
      FailuresBeforeWarning: 2,
    });
    await parts.clock.pass(1);
    expect(parts.agent.state.check("c")).toMatchObject({
      Status: "passing",
      Output: "HTTP GET http://h/: 200 S Output: hi",
      Type: "http",
      Interval: "1s",
    });
    status = 500;
    const seen: (string | undefined)[] = [];
    for (let i = 0; i < 3; i += 1) {
      await parts.clock.pass(1_000);
      seen.push(parts.agent.state.check("c")?.Status);
    }
    expect(seen).toEqual(["passing", "warning", "critical"]);
    await parts.agent.registrar.removeCheck("c");
    expect(parts.clock.timerCount).toBe(0);
  });

  test.each([
    { exitCode: 0, status: "passing", output: "out" },
    { exitCode: 1, status: "warning", output: "out" },
    { exitCode: 2, status: "critical", output: "out" },
  ])("a script that exits with $exitCode is $status", async ({ exitCode, status, output }) => {
    const captured = { tail: new TextEncoder().encode(output), bytesTotal: 3 };
    const parts = testAgent({
      settings: { checks: { ...testAgent().agent.settings.checks, enableRemoteScripts: true } },
      io: { run: () => Promise.resolve({ exitCode, timedOut: false, output: captured }) },
    });
    await addCheck(parts, { CheckID: "c", ScriptArgs: ["x"], Interval: seconds(1) });
    await parts.clock.pass(1);
    expect(parts.agent.state.check("c")).toMatchObject({ Status: status, Output: output });
  });

  test("an alias mirrors the checks of its service", async () => {
    const parts = testAgent();
    await addService(parts, "web", [{ TTL: seconds(100), Status: "passing" }]);
    await addCheck(parts, { CheckID: "a", AliasService: "web", Status: "passing" });
    await parts.clock.pass(1);
    expect(parts.agent.state.check("a")).toMatchObject({ Status: "passing", Output: "All checks passing." });
    void parts.agent.registrar.reportTtl("service:web", { status: "critical", output: "down", token: "" });
    await parts.clock.pass(1);
    expect(parts.agent.state.check("a")).toMatchObject({
      Status: "critical",
      Output: `Aliased check "Service 'web' check" failing: down`,
    });
  });

  test("an alias of another node watches the catalog", async () => {
    const parts = testAgent();
    const remote = HealthCheck.make({
      Node: "n2",
      CheckID: "r",
      Name: "r",
      ServiceID: "db",
      Status: "warning",
    });
    parts.catalog.checks.set("r", remote);
    await addCheck(parts, { CheckID: "a", AliasNode: "N2", AliasService: "db" });
    parts.catalog.failure = new NoLeaderError();
    await parts.clock.pass(5_000);
    expect(parts.agent.state.check("a")?.Output).toBe(
      "Failure checking aliased node or service: No cluster leader",
    );
    parts.catalog.failure = undefined;
    parts.catalog.onBlocking = () => void parts.agent.registrar.stop();
    await parts.clock.pass(60_000);
    expect(parts.agent.state.check("a")).toMatchObject({
      Status: "warning",
      Output: 'Aliased check "r" failing: ',
    });
    expect(parts.clock.timerCount).toBe(0);
  });

  test.each([
    { kind: "grpc", definition: { GRPC: "h:1" }, output: "gRPC check h:1: success" },
    { kind: "h2ping", definition: { H2PING: "h:1" }, output: "HTTP2 ping was successful" },
    { kind: "udp", definition: { UDP: "h:1" }, output: "UDP connect h:1: Success" },
    { kind: "os_service", definition: { OSService: "s" }, output: 'Service "s" is healthy' },
  ])("$kind checks run", async ({ kind, definition, output }) => {
    const done = { exitCode: 0, timedOut: false, output: { tail: new Uint8Array(), bytesTotal: 0 } };
    const parts = testAgent({
      io: {
        grpc: () => Promise.resolve(1),
        h2ping: () => Promise.resolve(),
        udp: () => Promise.resolve(),
        run: () => Promise.resolve(done),
      },
    });
    await addCheck(parts, { CheckID: "c", Interval: seconds(10), ...definition });
    expect(parts.agent.state.check("c")).toMatchObject({ Status: "critical", Type: kind });
    await parts.clock.pass(1);
    expect(parts.agent.state.check("c")).toMatchObject({ Status: "passing", Output: output });
  });

  test("an alias of a remote service verifies that the service exists", async () => {
    const parts = testAgent();
    await addCheck(parts, { CheckID: "a", AliasNode: "other", AliasService: "web" });
    parts.catalog.onBlocking = () => void parts.agent.registrar.stop();
    await parts.clock.pass(1);
    expect(parts.agent.state.check("a")).toMatchObject({
      Status: "critical",
      Output: "Service web could not be found on node other",
    });
    expect(parts.catalog.calls.map(({ name }) => name)).toContain("Catalog.NodeServices");
  });

  test("deregisters a critical service after its timeout, but no sooner than a minute", async () => {
    const parts = testAgent();
    await parts.agent.start();
    await addService(parts, "web", [{ TTL: seconds(10), DeregisterCriticalServiceAfter: seconds(1) }]);
    await parts.clock.pass(59_000);
    expect(parts.agent.state.service("web")).toBeDefined();
    await parts.clock.pass(61_000);
    expect(parts.agent.state.service("web")).toBeUndefined();
    expect(parts.catalog.services.has("web")).toBe(false);
    expect(parts.catalog.calls.find(({ name }) => name === "Catalog.Deregister")?.request).toMatchObject({
      ServiceID: "web",
      Cause: "critical",
    });
    await parts.agent.stop();
  });

  test("rejects script checks from the HTTP API unless enabled", async () => {
    const parts = testAgent();
    const adding = addCheck(parts, { CheckID: "c", ScriptArgs: ["true"], Interval: seconds(1) });
    expect(await rejection(adding)).toThrow("Scripts are disabled on this agent from remote calls");
  });
});

describe("definitions", () => {
  const service = { Name: "db", Weights: { Passing: 1, Warning: 1 }, Checks: [{ TTL: "30s" }] };

  test("API registrations and TTL state survive a restart", async () => {
    const files = new MemoryFiles();
    const first = testAgent({ files });
    await first.agent.start();
    await addService(first, "web", [{ TTL: seconds(30) }]);
    void first.agent.registrar.reportTtl("service:web", { status: "passing", output: "well", token: "" });
    await first.agent.stop();
    expect(JSON.parse(files.stored.get("checks/state:service:web") ?? "")).toEqual({
      CheckID: "service:web",
      Output: "well",
      Status: "passing",
      Expires: 1_700_000_031,
    });
    const second = testAgent({ files });
    await second.agent.start();
    expect(second.agent.state.service("web")?.Service).toBe("web");
    expect(second.agent.state.check("service:web")).toMatchObject({ Status: "passing", Output: "well" });
    await second.agent.stop();
    const late = testAgent({ files });
    await late.clock.pass(40_000);
    await late.agent.start();
    expect(late.agent.state.check("service:web")?.Status).toBe("critical");
    await late.agent.registrar.removeService("web");
    expect(files.stored.size).toBe(0);
    await late.agent.stop();
  });

  test("reload replaces configured definitions and keeps API registrations with their results", async () => {
    const parts = testAgent({
      settings: { definitions: { services: [service], checks: [{ Name: "n", TTL: "1m" }] } },
    });
    await parts.agent.start();
    await addService(parts, "web");
    void parts.agent.registrar.reportTtl("service:db", { status: "passing", output: "up", token: "" });
    await parts.agent.reload({ services: [{ ...service, Tags: ["new"] }], checks: [] });
    expect(parts.agent.state.service("db")?.Tags).toEqual(["new"]);
    expect(parts.agent.state.check("service:db")).toMatchObject({ Status: "passing", Output: "up" });
    expect(parts.agent.state.check("n")).toBeUndefined();
    await parts.agent.reload({ services: [], checks: [] });
    expect(parts.agent.state.allServices().map(({ ID }) => ID)).toEqual(["web"]);
    await parts.agent.synced();
    expect([...parts.catalog.services.keys()]).toEqual(["web"]);
    await parts.agent.stop();
  });

  test("persisted registrations survive a node rename", async () => {
    const files = new MemoryFiles();
    const before = testAgent({ files });
    await before.agent.start();
    await addService(before, "web", [{ TTL: seconds(30) }]);
    await addCheck(before, { CheckID: "disk", TTL: seconds(30) });
    await before.agent.registrar.setNodeMaintenance({ enable: true, reason: "move", token: "" });
    await before.agent.stop();
    const second = testAgent({ files, settings: { nodeName: "other" } });
    await second.agent.start();
    await second.agent.synced();
    const sent = second.catalog.calls.map(({ request }) => request as Partial<RegisterRequest>);
    const first = (isIt: (one: Partial<RegisterRequest>) => boolean): number => sent.findIndex(isIt);
    expect(first(({ Check }) => Check?.CheckID === "_node_maintenance")).toBeLessThan(
      first(({ Service }) => Service?.ID === "web"),
    );
    const nodes = Object.fromEntries([...second.catalog.checks].map(([id, { Node }]) => [id, Node]));
    expect(nodes).toEqual({ "service:web": "other", disk: "other", _node_maintenance: "other" });
    await second.agent.stop();
  });

  test("a reload of unchanged definitions sends no RPC and does not restart checks", async () => {
    const nested = { ...service, Name: "", Checks: [] };
    const sidecar = { ...service, Name: "side", Port: 1, Checks: [], Connect: { SidecarService: nested } };
    const definitions = {
      services: [service, sidecar],
      checks: [
        { Name: "n", TTL: "1m" },
        { Name: "more", ServiceID: "db", TTL: "1m" },
      ],
    };
    const parts = testAgent({ settings: { definitions } });
    await parts.agent.start();
    for (const id of ["service:db", "n", "more"]) {
      void parts.agent.registrar.reportTtl(id, { status: "passing", output: "up", token: "" });
    }
    await parts.agent.synced();
    await parts.clock.pass(29_000);
    await parts.agent.synced();
    const calls = parts.catalog.calls.length;
    await parts.agent.reload(structuredClone(definitions));
    await parts.agent.synced();
    expect(parts.catalog.calls.length).toBe(calls);
    await parts.clock.pass(1_100);
    expect(parts.agent.state.check("service:db")?.Status).toBe("critical");

    const retagged = { ...service, Tags: ["new"], Checks: [{ Name: "slow", CheckID: "other", TTL: "30s" }] };
    await parts.agent.reload({ ...definitions, services: [retagged, sidecar] });
    expect(parts.agent.state.check("more")).toMatchObject({ Status: "passing", ServiceTags: ["new"] });
    expect(parts.agent.state.check("service:db")).toBeUndefined();
    await parts.agent.stop();
  });

  test("a reload restores definitions removed through the API, and changes nothing if one is invalid", async () => {
    const definitions = { services: [service], checks: [{ Name: "n", TTL: "1m" }] };
    const { agent } = testAgent({ settings: { definitions } });
    await agent.start();
    await agent.registrar.removeCheck("service:db");
    const bad = {
      services: [],
      checks: [{ Name: "m", ServiceID: "db", TTL: "1m" }],
    };
    expect(await rejection(agent.reload(bad))).toThrow(
      `Failed to register check 'm': ServiceID "db" does not exist`,
    );
    expect(agent.state.allServices().map(({ ID }) => ID)).toEqual(["db"]);
    expect(agent.state.check("n")).toBeDefined();
    await agent.reload(definitions);
    expect(agent.state.check("service:db")).toBeDefined();
    await agent.stop();
  });

  test("reload applies node metadata and discard_check_output", async () => {
    const definitions = { services: [service], checks: [] };
    const parts = testAgent({ settings: { definitions, nodeMeta: { rack: "1" } } });
    const { agent } = parts;
    await agent.start();
    await agent.synced();
    await agent.reload({ ...definitions, nodeMeta: { rack: "2", row: "b" }, discardOutput: true });
    await agent.synced();
    const meta = {
      rack: "2",
      row: "b",
      "consul-network-segment": "",
      "consul-version": agent.settings.version,
    };
    expect(agent.nodeMeta).toEqual(meta);
    expect(parts.catalog.node?.Meta).toEqual(meta);
    void agent.registrar.reportTtl("service:db", { status: "passing", output: "much to say", token: "" });
    expect(agent.state.check("service:db")).toMatchObject({ Status: "passing", Output: "" });
    await agent.reload({ ...definitions, discardOutput: false });
    expect(agent.nodeMeta).toEqual(meta);
    void agent.registrar.reportTtl("service:db", { status: "warning", output: "much to say", token: "" });
    expect(agent.state.check("service:db")).toMatchObject({ Status: "warning", Output: "much to say" });
    await agent.stop();
  });

  test("syncs metadata that changes during a service sync", async () => {
    const definitions = { services: [service], checks: [] };
    const { agent, catalog } = testAgent({ settings: { definitions } });
    await agent.start();
    await agent.synced();
    const call = catalog.call.bind(catalog);
    let reloading: Promise<void> | undefined;
    catalog.call = (method, request) => {
      reloading ??= agent.reload({ ...definitions, nodeMeta: { rack: "9" } });
      return call(method, request);
    };
    void agent.registrar.reportTtl("service:db", { status: "passing", output: "", token: "" });
    await agent.synced();
    await reloading;
    await agent.synced();
    expect(catalog.node?.Meta).toMatchObject({ rack: "9" });
    await agent.stop();
  });

  test("an invalid definition fails startup", async () => {
    const bad = { ...service, Checks: [{ Args: ["x"], Interval: "1s" }] };
    const parts = testAgent({ settings: { definitions: { services: [bad], checks: [] } } });
    expect(await rejection(parts.agent.start())).toThrow(
      'Failed to register service "db": Scripts are disabled on this agent;',
    );
  });
});
