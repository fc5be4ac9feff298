import { describe, expect, test } from "bun:test";
import { allowAll } from "../../acl/authorizer.ts";
import { testAccess } from "../../acl/testing/kit.ts";
import { silentLog } from "../../lib/log.ts";
import { noMetrics } from "../../lib/metrics.ts";
import { settled } from "../../lib/testing/manual-clock.ts";
import { MemoryFiles, testAgent, type TestAgent, type TestAgentOptions } from "../../agent/testing/kit.ts";
import { drainCheckId, drainCheckType } from "../../domain/overrides/drain-check.ts";
import { HealthCheck } from "../../wire/structs/catalog.ts";
import { authorizerOf } from "../testing/in-process.ts";
import { createAgentRoutes } from "./agent-routes.ts";
import { createApp, type App } from "../app.ts";
import { createEventRoutes } from "./event-routes.ts";
import type { HttpContext, HttpRequest, HttpResponse } from "../types.ts";
import type { FilterCompiler } from "./agent-filter.ts";

interface Fixture extends TestAgent {
  send(method: string, url: string, body?: unknown): Promise<HttpResponse>;
}

const keepFilter: FilterCompiler = () => (value) => "CheckID" in value && value.CheckID === "keep";

function setup(options?: TestAgentOptions, filter = keepFilter): Fixture {
  const parts = testAgent(options);
  const context = {
    rpc: parts.catalog,
    datacenter: "dc1",
    nodeName: "n1",
    log: silentLog,
    metrics: noMetrics,
    kvValueBytesMax: 1024,
    txnBytesMax: 1024,
    agentToken: () => parts.agent.tokens.user,
  } as Omit<HttpContext, "renderings" | "slicer">;
  const app: App = createApp({
    routes: [...createAgentRoutes(parts.agent, { filter }), ...createEventRoutes(parts.agent)],
    context,
    clock: parts.clock,
    blockedEndpoints: [],
    responseHeaders: {},
    unprintableCharFilter: true,
  });
  return { ...parts, send: async (method, url, body) => app(request(method, url, body)) };
}

function request(method: string, url: string, body: unknown): HttpRequest {
  const [path = "", search = ""] = url.split("?");
  const text = typeof body === "string" ? body : body === undefined ? "" : JSON.stringify(body);
  return {
    method,
    path,
    search,
    header: () => undefined,
    body: () => Promise.resolve(new TextEncoder().encode(text)),
    signal: new AbortController().signal,
    remoteAddress: "127.0.0.1",
  };
}

function textOf({ body }: HttpResponse): string {
  return typeof body === "string" ? body : "(a stream)";
}

function json(response: HttpResponse): unknown {
  return JSON.parse(textOf(response));
}

/** The catalog would reject these duplicate upstreams on every sync. */
const twice = [1, 2].map((port) => ({ DestinationName: "db", LocalBindPort: port }));

describe("services", () => {
  test("are registered in either spelling and read back", async () => {
    const { send } = setup();
    const body = {
      name: "web",
      Port: 80,
      enable_tag_override: true,
      address: "10.0.0.1",
      check: { ttl: "10s" },
    };
    expect(await send("PUT", "/v1/agent/service/register", body)).toEqual({
      status: 200,
      headers: {},
      body: "",
    });
    const read = await send("GET", "/v1/agent/service/web");
    const local = { Address: "10.0.0.1", Port: 80 };
    expect(json(read)).toMatchObject({
      ID: "web",
      Service: "web",
      Tags: [],
      Meta: {},
      TaggedAddresses: { lan_ipv4: local, wan_ipv4: local },
      EnableTagOverride: true,
      ContentHash: read.headers["X-Consul-Contenthash"],
    });
    expect(Object.keys(json(await send("GET", "/v1/agent/checks")) as object)).toEqual(["service:web"]);
  });

  test.each([
    [true, { Kind: "connect-proxy" }, "::"],
    [true, { Kind: "connect-proxy", Address: "10.0.0.1" }, undefined],
    [true, { Proxy: undefined }, undefined],
    [false, { Kind: "connect-proxy" }, undefined],
  ])("name a bind address: IPv6 node %p, %j", async (isIpv6Node, changes, expected) => {
    const { send } = setup({ settings: { isIpv6Node } });
    const service = { Name: "p", Port: 21_000, Proxy: { DestinationServiceName: "web" }, ...changes };
    await send("PUT", "/v1/agent/service/register", service);

    const { status, headers } = await send("GET", "/v1/agent/service/p");

    expect([status, headers["X-Proconsul-Bind-Address"]]).toEqual([200, expected]);
  });

  test("sync with the request's token, not the token in their definition", async () => {
    const { send, agent } = setup();
    const check = { Name: "up", TTL: "10s", Token: "of-the-file" };
    await send("PUT", "/v1/agent/service/register?token=mine", { Name: "web", Token: "of-the-file" });
    await send("PUT", "/v1/agent/check/register?token=mine", check);
    const rows = [agent.state.services.get("web"), agent.state.checks.get("up")];
    expect(rows.map((row) => row?.token)).toEqual(["mine", "mine"]);
  });

  test("block on their hash until they change or the wait expires", async () => {
    const { send, clock } = setup();
    await send("PUT", "/v1/agent/service/register", { Name: "web" });
    const hash = (await send("GET", "/v1/agent/service/web")).headers["X-Consul-Contenthash"] ?? "";
    const changed = send("GET", `/v1/agent/service/web?hash=${hash}&wait=10s`);
    await send("PUT", "/v1/agent/service/register", { Name: "web", Port: 1 });
    expect(json(await changed)).toMatchObject({ Port: 1 });
    const next = (await changed).headers["X-Consul-Contenthash"] ?? "";
    expect(next).not.toBe(hash);
    const late = send("GET", `/v1/agent/service/web?hash=${next}&wait=10s`);
    clock.advance(10_001);
    expect((await late).headers["X-Consul-Contenthash"]).toBe(next);
  });

  test("are registered and deregistered together with their sidecar", async () => {
    const { send, agent } = setup();
    await send("PUT", "/v1/agent/service/register", {
      Name: "web",
      Port: 80,
      Connect: { sidecar_service: {} },
    });
    expect(json(await send("GET", "/v1/agent/service/web-sidecar-proxy"))).toMatchObject({
      Kind: "connect-proxy",
      Port: 21_000,
      Proxy: { DestinationServiceID: "web", LocalServicePort: 80 },
    });
    expect(agent.state.checksOf("web-sidecar-proxy", false).map(({ Type }) => Type)).toEqual([
      "tcp",
      "alias",
    ]);
    await send("PUT", "/v1/agent/service/deregister/web");
    expect(agent.state.allServices()).toEqual([]);
    await agent.registrar.stop();
  });

  test.each([
    { body: "{", status: 400, text: "Request decode failed: unexpected EOF" },
    { body: {}, status: 400, text: "Missing service name" },
    {
      body: { service: { name: "x" } },
      status: 400,
      text: 'Request decode failed: json: unknown field "service": send the service itself',
    },
    {
      body: { Name: "x", Port: 80_800, Connect: { Native: true } },
      status: 400,
      text: "Invalid service: Port must be between 0 and 65535, got 80800",
    },
    {
      body: { Name: "x", Check: { TTL: "10" } },
      status: 400,
      text: 'Request decode failed: time: missing unit in duration "10"',
    },
    {
      body: { Name: "x", Bogus: 1 },
      status: 400,
      text: 'Request decode failed: json: unknown field "Bogus"',
    },
    { body: { Name: "x", Address: "0.0.0.0" }, status: 400, text: "Invalid service address" },
    {
      body: { Name: "x", Check: { HTTP: "h" } },
      status: 400,
      text: "Invalid check: Interval must be > 0 for Script",
    },
    {
      body: { Name: "x", Check: { Args: ["a"], Interval: "1s" } },
      status: 500,
      text: "Scripts are disabled",
    },
    {
      body: { Name: "x", Connect: { SidecarService: { Proxy: { Upstreams: twice } } } },
      status: 400,
      text: `Failed Validation: 1 error occurred:\n\t* upstreams cannot contain duplicates of [type="service", name="db"`,
    },
    {
      body: { Name: "x", Meta: { city: "ü".repeat(300) } },
      status: 400,
      text: "Invalid Service Meta: Couldn't load metadata pair",
    },
    {
      body: { Name: "x", Connect: { SidecarService: { Address: "0.0.0.0" } } },
      status: 400,
      text: "Invalid service address",
    },
  ])("reject $body", async ({ body, status, text }) => {
    const response = await setup().send("PUT", "/v1/agent/service/register", body);
    expect(response.status).toBe(status);
    expect(textOf(response)).toStartWith(text);
  });
});

describe("health", () => {
  test.each([
    { verb: "pass", code: 200, status: "passing" },
    { verb: "warn", code: 429, status: "warning" },
    { verb: "fail", code: 503, status: "critical" },
  ])("after $verb returns $code", async ({ verb, code, status }) => {
    const { send } = setup();
    await send("PUT", "/v1/agent/service/register", { Name: "web", Check: { TTL: "10s" } });
    await send("PUT", `/v1/agent/check/${verb}/service:web?note=n`);
    const byId = await send("GET", "/v1/agent/health/service/id/web");
    expect({ code: byId.status, reason: byId.headers["X-Consul-Reason"] }).toEqual({ code, reason: status });
    expect(json(byId)).toMatchObject({ AggregatedStatus: status, Checks: [{ Output: "n" }] });
    const byName = await send("GET", "/v1/agent/health/service/name/web?format=text");
    expect([byName.status, byName.body]).toEqual([code, status]);
  });

  test("a drained instance fails by ID and by name, from the first probe until the drain ends", async () => {
    const { send, catalog, clock } = setup();
    for (const ID of ["a", "b"]) await send("PUT", "/v1/agent/service/register", { Name: "web", ID });
    const CheckID = drainCheckId("a");
    const drain = { Node: "n1", CheckID, ServiceID: "a", Type: drainCheckType, Status: "critical" };
    catalog.checks.set(CheckID, HealthCheck.make(drain));
    const probe = (path: string): Promise<HttpResponse> => send("GET", `/v1/agent/health/service/${path}`);
    const codes = (): Promise<number[]> =>
      Promise.all(["id/a", "id/b", "name/web"].map(async (path) => (await probe(path)).status));

    expect(await codes()).toEqual([503, 200, 503]);
    expect(json(await probe("id/a"))).toMatchObject({
      AggregatedStatus: "maintenance",
      Checks: [{ CheckID }],
    });
    catalog.checks.delete(CheckID);
    await clock.pass(1_000);
    expect(await codes()).toEqual([200, 200, 200]);
  });

  test("maintenance takes precedence until it is disabled", async () => {
    const { send } = setup();
    await send("PUT", "/v1/agent/service/register", { Name: "web" });
    await send("PUT", "/v1/agent/service/maintenance/web?enable=true&reason=r");
    expect((await send("GET", "/v1/agent/health/service/id/web?format=text")).body).toBe("maintenance");
    await send("PUT", "/v1/agent/service/maintenance/web?enable=false");
    expect((await send("GET", "/v1/agent/health/service/id/web?format=text")).body).toBe("passing");
    expect((await send("PUT", "/v1/agent/service/maintenance/ghost?enable=true")).status).toBe(404);
    expect((await send("PUT", "/v1/agent/maintenance")).body).toBe("Missing value for enable");
  });
});

test("a service reports its locality", async () => {
  const { send } = setup();
  await send("PUT", "/v1/agent/service/register", { Name: "web", Locality: { Region: "eu" } });
  expect(JSON.parse(textOf(await send("GET", "/v1/agent/services")))).toMatchObject({
    web: { Locality: { Region: "eu", Zone: "" } },
  });
});

test("checks can be filtered", async () => {
  const { send } = setup();
  for (const id of ["keep", "drop"]) {
    await send("PUT", "/v1/agent/check/register", { ID: id, Name: id, TTL: "10s" });
  }
  expect(Object.keys(json(await send("GET", "/v1/agent/checks?filter=x")) as object)).toEqual(["keep"]);
});

describe("the agent itself", () => {
  test.each([
    { url: "/v1/agent/self", part: { Config: { NodeName: "n1", Server: true }, Member: { Name: "n1" } } },
    { url: "/v1/agent/version", part: { HumanVersion: "1.16.4", BuildDate: "0001-01-01T00:00:00Z" } },
    { url: "/v1/agent/members?wan=1", part: [{ Name: "n1.dc1" }] },
    { url: "/v1/agent/metrics", part: { Points: [], Gauges: [] } },
  ])("serves $url", async ({ url, part }) => {
    const response = await setup().send("GET", url);
    expect(response.status).toBe(200);
    expect(json(response)).toMatchObject(part);
  });

  test.each([
    { method: "GET", url: "/v1/agent/monitor?loglevel=loud", status: 400, text: "Unknown log level: loud" },
    {
      method: "PUT",
      url: "/v1/agent/force-leave/x",
      status: 500,
      text: "agent: No node found with name 'x'",
    },
    { method: "PUT", url: "/v1/agent/token/default", status: 401, text: "ACL support disabled" },
    { method: "GET", url: "/v1/agent/service/ghost", status: 404, text: "unknown service ID: ghost" },
    { method: "PUT", url: "/v1/agent/check/pass/ghost", status: 404, text: 'Unknown check ID "ghost".' },
    { method: "PUT", url: "/v1/agent/service/deregister/g", status: 404, text: 'Unknown service ID "g".' },
    {
      method: "GET",
      url: "/v1/agent/members?segment=s",
      status: 500,
      text: "Network segments are not supported in this version of Consul",
    },
  ])("refuses $method $url", async ({ method, url, status, text }) => {
    const response = await setup().send(method, url);
    expect(response.status).toBe(status);
    expect(textOf(response)).toStartWith(text);
  });
});

test("events are fired, listed and waited for", async () => {
  const { send } = setup();
  expect(json(await send("PUT", "/v1/event/fire/deploy", "p"))).toMatchObject({
    Payload: "cA==",
    LTime: 0,
    Version: 1,
  });
  const listed = await send("GET", "/v1/event/list?name=deploy");
  expect(json(listed)).toMatchObject([{ Name: "deploy", LTime: 2 }]);
  const waiting = send("GET", `/v1/event/list?index=${listed.headers["X-Consul-Index"]}&wait=10s`);
  await send("PUT", "/v1/event/fire/again");
  expect((json(await waiting) as readonly unknown[]).length).toBe(2);
  expect((await send("PUT", "/v1/event/fire/x?dc=nowhere")).body).toBe("No path to datacenter");
});

test.each([
  { query: "", status: 409, hasLeft: false },
  { query: "?force", status: 200, hasLeft: true },
])("a leave$query that costs the quorum gets $status", async ({ query, ...expected }) => {
  let hasLeft = false;
  const { send } = setup({
    host: {
      admitLeave: async () => ({ MayStop: false, Reason: "s3 is down" }),
      leave: async () => void (hasLeft = true),
    },
  });
  const { status } = await send("PUT", `/v1/agent/leave${query}`);
  expect({ status, hasLeft }).toEqual(expected);
});

test("a token that loses its permission before the body is read sets no agent token", async () => {
  const authorizers = [allowAll];
  const access = testAccess(() => authorizers.shift() ?? authorizerOf('key "k" { policy = "read" }'));
  const { send, agent } = setup({ access, settings: { aclEnabled: true } });
  expect((await send("PUT", "/v1/agent/token/default", { Token: "new" })).status).toBe(403);
  expect([authorizers, agent.tokens.user]).toEqual([[], ""]);
});

test("registrations store the token that a request presents, and never the default token", async () => {
  const files = new MemoryFiles();
  const fixture = setup({ files });
  await fixture.agent.tokens.set("default", "default-secret");
  await fixture.agent.start();
  for (const [path, body] of [
    ["service/register", { Name: "web", Port: 80, Connect: { SidecarService: {} } }],
    ["check/register", { Name: "c", TTL: "1m" }],
    ["service/maintenance/web?enable=true"],
    ["maintenance?enable=true"],
    ["service/register?token=own-secret", { Name: "db" }],
  ] as const) {
    expect((await fixture.send("PUT", `/v1/agent/${path}`, body)).status).toBe(200);
  }
  await fixture.agent.stop();
  expect([...files.stored.values()].join().match(/\w+-secret/gu)).toEqual(["own-secret"]);
});

test.each(["members", "checks", "services"])("a costly filter of the %s lets timers run", async (list) => {
  const events: string[] = [];
  const slowRow = (): boolean => {
    events.push("row");
    fixture.clock.spend(100);
    fixture.clock.after(0, () => events.push("timer"));
    return true;
  };
  const fixture = setup(undefined, () => Object.assign(slowRow, { isCostly: true }));
  const members = fixture.agent.members();
  fixture.agent.members = () => [...members, ...members];
  for (const Name of ["web", "db"]) {
    await fixture.send("PUT", "/v1/agent/service/register", { Name, Check: { TTL: "1h" } });
  }

  void fixture.send("GET", `/v1/agent/${list}?filter=x`).then(({ status }) => events.push(String(status)));
  await fixture.clock.pass(1_000);

  expect(events.slice(0, 3)).toEqual(["row", "timer", "row"]);
  expect(events).toContain("200");
});

test("timers run between the first rows of costly filters that arrive together", async () => {
  const events: string[] = [];
  const slowRow = (): boolean => {
    events.push("row");
    fixture.clock.spend(10);
    fixture.clock.after(0, () => events.push("timer"));
    return true;
  };
  const fixture = setup(undefined, () => Object.assign(slowRow, { isCostly: true }));
  await fixture.send("PUT", "/v1/agent/check/register", { Name: "only", TTL: "1h" });

  const responses = Array.from({ length: 100 }, () => fixture.send("GET", "/v1/agent/checks?filter=x"));
  await fixture.clock.pass(10_000);

  expect(new Set((await Promise.all(responses)).map(({ status }) => status))).toEqual(new Set([200]));
  expect(events.join()).not.toContain("row,row,row");
});

test.each([
  ["a.{1000}b", 0],
  ["a.*b", 1],
])("on a busy thread, the pattern %s is compiled %d times before its turn", async (pattern, expected) => {
  let count = 0;
  const fixture = setup(undefined, () => ((count += 1), () => true));
  await fixture.clock.slicer.checkpoint();
  fixture.clock.spend(50);

  void fixture.send("GET", `/v1/agent/checks?filter=${encodeURIComponent(`Name matches "${pattern}"`)}`);
  await settled();
  expect(count).toBe(expected);
  await fixture.clock.pass(100);
  expect(count).toBe(1);
});

test("a cheap pattern needs no memory, which the caller's unread replies may hold", async () => {
  const fixture = setup(undefined, () => Object.assign(() => true, { isCostly: true }));
  await fixture.send("PUT", "/v1/agent/service/register", { Name: "web" });
  for (let count = 0; count < 64; count += 1) fixture.clock.slicer.startJob("").hold(Infinity);

  let status = 0;
  void fixture.send("GET", "/v1/agent/services?filter=x").then((response) => (status = response.status));
  await fixture.clock.pass(10);
  expect(status).toBe(200);
});
