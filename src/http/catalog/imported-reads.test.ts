import { beforeEach, describe, expect, test } from "bun:test";
import { mayOnly, testAccess } from "../../acl/testing/kit.ts";
import { AgentCache, defaultCacheRate } from "../../agent/cache/cache.ts";
import { registerCommand } from "../../fsm/catalog/catalog-commands.ts";
import { propose } from "../../fsm/propose.ts";
import { noMetrics } from "../../lib/metrics.ts";
import { stoppedClock } from "../../server/testing/kit.ts";
import { writePeering } from "../../state/peering/peerings.ts";
import { Peering, PeeringWriteRequest } from "../../wire/peering/structs.ts";
import { HealthCheck, RegisterRequest } from "../../wire/structs/catalog.ts";
import { NodeService } from "../../wire/definitions/service.ts";
import type { App } from "../app.ts";
import { catalogRoutes } from "./catalog-routes.ts";
import { healthRoutes } from "./health-routes.ts";
import { uiRoutes } from "../ui/ui-routes.ts";
import { HttpWorld } from "../testing/world.ts";
import { testApp } from "../testing/app.ts";

let app: App;
let register: (
  peer: string,
  overrides?: { readonly port?: number; readonly status?: string },
) => Promise<void>;

/** Tokens: `writer` has service:write on a service, `lister` reads all services, `reader` reads only `db`. */
const access = testAccess((secret) => {
  const isPeered = secret === "writer" || secret === "lister";
  const one = mayOnly((right, name) => secret === "lister" || (right === "service:read" && name === "db"));
  return { ...one, mayReadImported: () => isPeered };
});

beforeEach(async () => {
  const { store, consensus, rpc } = new HttpWorld({ access });
  app = testApp({
    routes: [...catalogRoutes, ...healthRoutes, ...uiRoutes],
    context: {
      rpc,
      nodeName: "s1",
      cache: new AgentCache({
        rpc,
        clock: stoppedClock,
        metrics: noMetrics,
        random: () => 0,
        rate: defaultCacheRate,
      }),
    },
  });
  for (const [at, Name] of ["east", "west"].entries()) {
    const link = Peering.make({ ID: `33333333-0000-4000-8000-00000000000${at}`, Name });
    expect(writePeering(store, 1, PeeringWriteRequest.make({ Peering: link }))).toBeUndefined();
  }
  store.commit();
  register = async (PeerName, { port = 1, status = "passing" } = {}) => {
    const Service = NodeService.make({ ID: "db", Service: "db", Port: port, Tags: ["v1"], PeerName });
    const check = { Node: "n", CheckID: "c", Name: "c", Status: status, ServiceID: "db", ServiceName: "db" };
    const Checks = [HealthCheck.make({ ...check, PeerName })];
    const node = { Node: "n", Address: "10.0.0.1", Datacenter: "dc1", NodeMeta: { rack: `r${port}` } };
    await propose(consensus, registerCommand, RegisterRequest.make({ ...node, PeerName, Service, Checks }));
  };
  await register("", { port: 1 });
  await register("east", { port: 2, status: "warning" });
});

interface Answer {
  readonly status: number;
  readonly headers: Readonly<Record<string, string>>;
  readonly json: unknown;
}

async function call(target: string, { token = "lister", method = "GET", body = "" } = {}): Promise<Answer> {
  const [path = "", search = ""] = target.split("?");
  const {
    status,
    headers,
    body: sent,
  } = await app({
    method,
    path,
    search,
    header: (name) => (name === "x-consul-token" ? token : undefined),
    body: () => Promise.resolve(new TextEncoder().encode(body)),
    signal: new AbortController().signal,
    remoteAddress: "127.0.0.1",
  });
  const text = typeof sent === "string" ? sent : new TextDecoder().decode(sent as Uint8Array);
  return { status, headers, json: /^[[{n]/.test(text) ? JSON.parse(text) : text };
}

describe("?peer= returns only data imported from that peer", () => {
  const ofEast = { PeerName: "east" };
  test.each([
    ["/v1/catalog/nodes", [{ Node: "n", ...ofEast }]],
    ["/v1/catalog/services", { db: ["v1"] }],
    ["/v1/catalog/service/db", [{ ServicePort: 2, ...ofEast }]],
    ["/v1/catalog/node/n", { Node: ofEast, Services: { db: { Port: 2 } } }],
    ["/v1/catalog/node-services/n", { Node: ofEast, Services: [{ Port: 2 }] }],
    ["/v1/health/service/db", [{ Node: ofEast, Service: { Port: 2 }, Checks: [{ Status: "warning" }] }]],
    ["/v1/health/checks/db", [{ Status: "warning", ...ofEast }]],
    ["/v1/health/node/n", [{ Status: "warning", ...ofEast }]],
    ["/v1/health/state/any", [{ Status: "warning", ...ofEast }]],
    ["/v1/internal/ui/node/n", { ...ofEast, Services: [{ Port: 2 }] }],
    ["/v1/internal/ui/nodes", [{ Node: "n", ...ofEast }]],
    ["/v1/internal/ui/services", [{ Name: "db", InstanceCount: 1, ChecksWarning: 1, ...ofEast }]],
  ])("%s", async (path, expected) => {
    const { json } = await call(`${path}?peer=East`);
    expect(json).toMatchObject(expected as object);
    const rows = (value: unknown): number => (Array.isArray(value) ? value.length : 1);
    expect(rows(json)).toBe(rows(expected));
    const { json: other } = await call(`${path}?peer=west`);
    expect({ json: other }).not.toMatchObject({ json: expected });
  });

  test("filters, tags and node metadata apply", async () => {
    const count = async (query: string): Promise<number> =>
      ((await call(`/v1/health/service/db?peer=east&${query}`)).json as readonly unknown[]).length;
    expect(await count("filter=Service.Port==2")).toBe(1);
    expect(await count("filter=Service.Port==1")).toBe(0);
    expect(await count("tag=v1&node-meta=rack:r2&near=_agent")).toBe(1);
    expect(await count("tag=v2")).toBe(0);
    expect(await count("node-meta=rack:r1")).toBe(0);
    expect(await count("passing")).toBe(0);
  });

  test("the agent cache separates local and imported results", async () => {
    const portOf = async (query: string): Promise<unknown> =>
      (await call(`/v1/health/service/db?cached${query}`)).json;
    expect(await portOf("")).toMatchObject([{ Service: { Port: 1 } }]);
    expect(await portOf("&peer=east")).toMatchObject([{ Service: { Port: 2 } }]);
    expect((await call("/v1/health/service/db?cached&peer=east")).headers["X-Cache"]).toBe("HIT");
  });

  test("a blocking query wakes on the first import", async () => {
    const waiting = ["catalog/nodes", "health/service/db", "internal/ui/services"].map(async (path) => {
      const { headers } = await call(`/v1/${path}?peer=west`);
      return call(`/v1/${path}?peer=west&index=${headers["X-Consul-Index"]}`);
    });
    for (let turn = 0; turn < 50; turn += 1) await Promise.resolve();
    await register("west");
    for (const { json } of await Promise.all(waiting)) expect(json).toHaveLength(1);
  });

  test("a blocking query wakes only for that peer's changes", async () => {
    const { headers } = await call("/v1/health/service/db?peer=east");
    const waiting = call(`/v1/health/service/db?peer=east&index=${headers["X-Consul-Index"]}`);
    let isDone = false;
    void waiting.then(() => (isDone = true));
    await register("", { port: 5 });
    await register("west", { port: 6 });
    for (let turn = 0; turn < 50; turn += 1) await Promise.resolve();
    expect(isDone).toBe(false);
    await register("east", { port: 7 });
    expect((await waiting).json).toMatchObject([{ Service: { Port: 7 } }]);
  });
});

test("the UI lists include local and imported entries", async () => {
  await register("west", { port: 3 });
  const peersIn = async (path: string): Promise<readonly unknown[]> =>
    ((await call(path)).json as readonly { readonly PeerName?: string }[]).map(
      ({ PeerName = "" }) => PeerName,
    );
  expect(await peersIn("/v1/internal/ui/services")).toEqual(["", "east", "west"]);
  expect(await peersIn("/v1/internal/ui/services?summary&filter=Node.PeerName!=%22%22")).toEqual([
    "east",
    "west",
  ]);
  expect(await peersIn("/v1/internal/ui/nodes")).toEqual(["", "east", "west"]);
  expect(await peersIn("/v1/internal/ui/services?limit=1&after=db%00db%00east")).toEqual(["west"]);
});

test("the catalog overview counts imported entries", async () => {
  expect((await call("/v1/internal/ui/catalog-overview")).json).toMatchObject({
    Nodes: [{ Total: 2 }],
    Services: [{ Name: "db", Total: 2, Passing: 1, Warning: 1 }],
    Checks: [{ Name: "c", Total: 2 }],
  });
});

describe("imported data", () => {
  test.each([
    { token: "writer", seen: 1, why: "speaks for a service here" },
    { token: "lister", seen: 1, why: "reads all services here" },
    { token: "reader", seen: 0, why: "reads only a service of the same name" },
  ])("is shown ($seen) to a token that $why", async ({ token, seen }) => {
    for (const path of ["/v1/health/service/db", "/v1/catalog/service/db", "/v1/catalog/nodes"]) {
      expect((await call(`${path}?peer=east`, { token })).json).toHaveLength(seen);
    }
    const { status } = await call("/v1/health/connect/db?peer=east", { token });
    expect(status).toBe(seen === 1 ? 200 : 403);
  });

  test.each([
    [
      "register",
      { Node: "n", Address: "10.0.0.9", PeerName: "east" },
      "cannot register requests with PeerName",
    ],
    [
      "register",
      { Node: "n", Address: "10.0.0.9", Service: { Service: "db", PeerName: "east" } },
      "cannot register requests with PeerName",
    ],
    ["deregister", { Node: "n", PeerName: "east" }, "cannot deregister data imported from a peer"],
  ])("cannot be written by users: %s %j", async (path, body, text) => {
    const response = await call(`/v1/catalog/${path}`, { method: "PUT", body: JSON.stringify(body) });
    expect([response.status, String(response.json)]).toEqual([500, expect.stringContaining(text)]);
    expect((await call("/v1/catalog/nodes?peer=east")).json).toMatchObject([{ Address: "10.0.0.1" }]);
    expect((await call("/v1/catalog/nodes")).json).toMatchObject([{ Address: "10.0.0.1" }]);
  });
});
