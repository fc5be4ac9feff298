import { expect, test } from "bun:test";
import { mayOnly, testAccess } from "../../acl/testing/kit.ts";
import { FakeServers } from "../../agent/mesh/testing/kit.ts";
import { AgentCache } from "../../agent/cache/cache.ts";
import type { Agent } from "../../agent/agent.ts";
import { silentLog } from "../../lib/log.ts";
import { ManualClock } from "../../lib/testing/manual-clock.ts";
import { noMetrics } from "../../lib/metrics.ts";
import { GrpcError } from "../../wire/grpc/grpc-error.ts";
import { PeeringTrustBundle } from "../../wire/peering/structs.ts";
import { trustBundleListByService, trustBundleRead } from "../../wire/peering/methods.ts";
import { CaRoot, IndexedCaRoots, IssuedCert } from "../../wire/structs/connect-ca.ts";
import { createApp } from "../app.ts";
import { createConnectCaRoutes } from "./connect-ca-routes.ts";
import type { HttpContext } from "../types.ts";

test("peer trust bundles can be read by peer name or by exported service", async () => {
  const servers = new FakeServers();
  servers.handle(trustBundleRead, ({ Name: PeerName }) =>
    PeerName === "east" ? { Bundle: PeeringTrustBundle.make({ PeerName, RootPEMs: ["root"] }) } : {},
  );
  servers.handle(trustBundleListByService, ({ ServiceName }) => {
    if (ServiceName !== "db") throw new GrpcError("failedPrecondition", "off");
    return { Bundles: [PeeringTrustBundle.make({ PeerName: "south" })] };
  });
  const rate = { burst: 2, rate: undefined };
  const cache = new AgentCache({
    rpc: servers,
    clock: new ManualClock(),
    random: () => 0,
    metrics: noMetrics,
    rate,
  });
  const app = createApp({
    routes: createConnectCaRoutes({ cache } as unknown as Agent),
    context: { datacenter: "dc1", log: silentLog, metrics: noMetrics } as HttpContext,
    blockedEndpoints: [],
    responseHeaders: {},
    unprintableCharFilter: true,
  });
  const read = async (name: string, what = "peer"): Promise<readonly [number, unknown]> => {
    const { status, body } = await app({
      method: "GET",
      path: `/v1/agent/connect/ca/${what}/${name}`,
      search: "",
      header: () => undefined,
      body: () => Promise.resolve(new Uint8Array()),
      signal: new AbortController().signal,
      remoteAddress: "127.0.0.1",
    });
    return [status, body];
  };
  const [status, body] = await read("east");
  expect([status, JSON.parse(String(body))]).toMatchObject([200, { PeerName: "east", RootPEMs: ["root"] }]);
  expect(await read("west")).toEqual([
    404,
    'No peering named "west", or its trust bundle has not been received',
  ]);
  const [, callers] = await read("db", "callers");
  expect(JSON.parse(String(callers))).toMatchObject([{ PeerName: "south" }]);
  expect(await read("web", "callers")).toEqual([200, "[]"]);
  cache.close();
});

test("a leaf is withheld from a token that lost the right during the wait", async () => {
  let isAllowed = true;
  const get = (): Promise<unknown> => {
    isAllowed = false;
    return Promise.resolve({ leaf: IssuedCert.zero, isHit: false, ageMs: 0 });
  };
  const agent = { access: testAccess(() => mayOnly(() => isAllowed)), leaves: { get } };
  const app = createApp({
    routes: createConnectCaRoutes(agent as unknown as Agent),
    context: { datacenter: "dc1", log: silentLog, metrics: noMetrics } as HttpContext,
    blockedEndpoints: [],
    responseHeaders: {},
    unprintableCharFilter: true,
  });
  const { status } = await app({
    method: "GET",
    path: "/v1/agent/connect/ca/leaf/web",
    search: "index=7",
    header: () => undefined,
    body: () => Promise.resolve(new Uint8Array()),
    signal: new AbortController().signal,
    remoteAddress: "127.0.0.1",
  });
  expect([isAllowed, status]).toEqual([false, 403]);
});

test.each(["/v1/connect/ca/roots", "/v1/agent/connect/ca/roots"])(
  "%s counts the days remaining",
  async (path) => {
    const clock = new ManualClock();
    const Roots = [36, -1].map((hours) => CaRoot.make({ NotAfter: clock.wallMs() + hours * 3_600_000 }));
    const reply = IndexedCaRoots.make({ Roots });
    const [cache, rpc] = [
      { get: async () => ({ reply, isHit: false, ageMs: 0 }) },
      { call: async () => reply },
    ];
    const app = createApp({
      routes: createConnectCaRoutes({ cache, clock } as unknown as Agent),
      context: { rpc, datacenter: "dc1", log: silentLog, metrics: noMetrics } as unknown as HttpContext,
      blockedEndpoints: [],
      responseHeaders: {},
      unprintableCharFilter: true,
    });
    const { body } = await app({
      method: "GET",
      path,
      search: "",
      header: () => undefined,
      body: () => Promise.resolve(new Uint8Array()),
      signal: new AbortController().signal,
      remoteAddress: "127.0.0.1",
    });
    expect(JSON.parse(body as string)).toMatchObject({
      Roots: [{ DaysRemaining: 1 }, { DaysRemaining: -1 }],
    });
  },
);
