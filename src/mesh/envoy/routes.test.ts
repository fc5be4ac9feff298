import { expect, test } from "bun:test";
import { resourcesOf } from "./testing/resources.ts";
import { chainHost } from "./routes.ts";
import { entry, protocol, serviceUpstream, sidecarProxy, sidecarState } from "./testing/states.ts";
import { durationOfNs } from "./proto.ts";

/** Returns the Envoy weights of a splitter. `far` is in a peer whose trust bundle has not arrived. */
function sharesOf(weights: Readonly<Record<string, number>>): string {
  const Splits = Object.entries(weights).map(([Service, Weight]) => ({ Service, Weight }));
  const { chain } = serviceUpstream("shop", 9000, {
    entries: [
      ...["shop", ...Object.keys(weights)].map((name) => protocol(name, "http")),
      entry("service-resolver", { Name: "far", Redirect: { Peer: "west" } }),
      entry("service-splitter", { Name: "shop", Splits }),
    ],
  });
  const host = JSON.stringify(chain && chainHost(chain, "shop", ["*"]));
  const shares = host.matchAll(/"name":"(\w+)\.[^"]*","weight":(-?\d+)/gu);
  return [...shares].map(([, name, weight]) => `${name}=${weight}`).join(" ");
}

test.each([
  [{ a: 0, b: 50, far: 50 }, "a=0 b=100"],
  [{ a: 10, b: 30, far: 60 }, "a=25 b=75"],
  [{ a: 0, b: 20, c: 10, far: 70 }, "a=0 b=6667 c=3333"],
  [{ a: 0, far: 100 }, ""],
  [{ a: 33.33, b: 33.33, c: 33.34 }, "a=3333 b=3333 c=3334"],
  [{ a: 110, b: -10 }, "a=100 b=0"],
])("divides the traffic of %j among the reachable splits", (weights, expected) => {
  expect(sharesOf(weights)).toBe(expected);
});

test("Envoy validates the clusters of routes only if the mesh entry says so", () => {
  const proxy = sidecarProxy({ Config: { protocol: "http" } });
  const routes = (ValidateClusters: boolean): unknown[] => [
    ...resourcesOf(sidecarState({ proxy, mesh: entry("mesh", { ValidateClusters }) })).route.values(),
  ];
  expect(routes(true)).toMatchObject([{ validateClusters: true }]);
  expect(routes(false)[0]).not.toHaveProperty("validateClusters");
});

test("xds_fetch_timeout_ms limits the wait for routes", () => {
  const proxy = sidecarProxy({ Config: { protocol: "http", xds_fetch_timeout_ms: 2_500 } });
  const listeners = [...resourcesOf(sidecarState({ proxy })).listener.values()];
  expect(JSON.stringify(listeners)).toMatch(
    /"configSource":\{[^"]*"ads".{0,40}"initialFetchTimeout":"2.5s"/u,
  );
});

const splitter = entry("service-splitter", { Name: "shop", Splits: [{ Weight: 100 }] });
const router = entry("service-router", {
  Name: "shop",
  Routes: [
    { Match: { HTTP: { PathPrefix: "/a" } }, Destination: { RequestTimeout: "2s" } },
    { Match: { HTTP: { PathPrefix: "/b" } } },
  ],
});

// Consul 1.16.4 reads the resolver's timeout only where the chain starts with the resolver (agent/xds/routes.go).
test.each([
  ["nothing", [], [33]],
  ["a splitter", [splitter], [0]],
  ["a router", [router], [2, 0, 0]],
  ["a router and a splitter", [router, splitter], [2, 0, 0]],
])("applies a resolver's request timeout behind %s as Consul does", (_, front, seconds) => {
  const resolver = entry("service-resolver", { Name: "shop", RequestTimeout: "33s" });
  const { chain } = serviceUpstream("shop", 9000, {
    entries: [protocol("shop", "http"), resolver, ...front],
  });
  const routes = (chain && chainHost(chain, "shop", ["*"]))?.["routes"] as { route: { timeout?: unknown } }[];
  expect(routes.map(({ route }) => route.timeout)).toEqual(
    seconds.map((one) => (one === 0 ? undefined : durationOfNs(one * 1e9))),
  );
});
