import { describe, expect, test } from "bun:test";
import * as fc from "fast-check";
import type { JsonObject } from "../../wire/schema/codec.ts";
import type { ConfigEntry } from "../../wire/structs/config/entry.ts";
import { entryFromJson } from "../../wire/structs/config/from-json.ts";
import type { CompiledDiscoveryChain } from "../../wire/structs/discovery-chain.ts";
import { followManually, type Ends } from "./testing/kit.ts";
import { compileChain } from "./compile.ts";
import { entriesIn } from "./entries.ts";
import { ChainError } from "./error.ts";
import { noOverrides, type Overrides } from "./overrides.ts";
import { qualifiedEntry } from "../../wire/structs/config/references.ts";

const http = { Kind: "proxy-defaults", Name: "global", Config: { protocol: "http" } } as const;

function compile(
  entries: readonly ConfigEntry[],
  service = "web",
  overrides?: Overrides,
): CompiledDiscoveryChain {
  const chainRequest = { service, datacenter: "dc1", trustDomain: "t.consul" };
  return compileChain(
    entriesIn(entries),
    overrides === undefined ? chainRequest : { ...chainRequest, overrides },
  );
}

const web = (entries: readonly JsonObject[], overrides?: Overrides): CompiledDiscoveryChain =>
  compile([http, ...entries].map(entryFromJson), "web", overrides);

/** Converts a compiled chain to the result format of the test oracle. */
function endsOf({ Nodes, StartNode }: CompiledDiscoveryChain): readonly Ends[] {
  const start = Nodes?.[StartNode];
  const keys = start?.Type === "router" ? (start.Routes ?? []).map(({ NextNode }) => NextNode) : [StartNode];
  return keys.map((key) => {
    const node = Nodes?.[key];
    const shares: Record<string, number> = {};
    const failovers: Record<string, readonly string[]> = {};
    for (const { NextNode, Weight } of node?.Splits ?? [{ NextNode: key, Weight: 100 }]) {
      const resolver = Nodes?.[NextNode]?.Resolver;
      const id = resolver?.Target ?? "";
      shares[id] = (shares[id] ?? 0) + Weight;
      if (resolver?.Failover) failovers[id] = resolver.Failover.Targets ?? [];
    }
    return { shares, failovers };
  });
}

describe("a discovery chain", () => {
  const service = fc.constantFrom("a", "b", "c", "d");
  const maybeService = fc.constantFrom("", "a", "b", "c", "d");
  const subset = fc.constantFrom("", "", "v1", "v2");
  const datacenter = fc.constantFrom("", "", "dc2");
  const leg = fc.record({ Service: maybeService, ServiceSubset: subset });
  const splitter = fc
    .tuple(
      service,
      fc.constantFrom([100], [50, 50], [90, 10], [33.33, 66.67], [1, 2, 97]),
      fc.array(leg, { minLength: 3, maxLength: 3 }),
    )
    .map(([Name, weights, legs]) => ({
      Kind: "service-splitter",
      Name,
      Splits: weights.map((Weight, at) => ({ Weight, ...legs[at] })),
    }));
  const router = fc
    .record({ Name: service, legs: fc.array(leg, { maxLength: 2 }) })
    .map(({ Name, legs }) => ({
      Kind: "service-router",
      Name,
      Routes: legs.map((Destination) => ({ Match: { HTTP: { PathPrefix: "/x" } }, Destination })),
    }));
  const redirect = fc
    .record({
      Name: service,
      Redirect: fc.record({ Service: service, ServiceSubset: subset, Datacenter: datacenter }),
    })
    .map((entry) => ({ Kind: "service-resolver", ...entry }));
  const resolver = fc
    .record({
      Name: service,
      DefaultSubset: fc.constantFrom("", "v1"),
      Failover: fc.constantFrom(
        {},
        { "*": { Service: "b", Datacenters: ["dc1", "dc3"] } },
        { v1: { Datacenters: ["dc2"] } },
      ),
    })
    .map((entry) => ({ Kind: "service-resolver", ...entry, Subsets: { v1: {}, v2: { OnlyPassing: true } } }));
  const grpc = service.map((Name) => ({ Kind: "service-defaults", Name, Protocol: "grpc" }));
  const proxyDefaults = fc.constant(http);
  const entries = fc
    .array(
      fc.oneof(
        splitter,
        splitter,
        router,
        redirect,
        resolver,
        resolver,
        resolver,
        proxyDefaults,
        proxyDefaults,
        grpc,
      ),
      {
        maxLength: 9,
      },
    )
    .map((all) => [http, ...all].map((one) => entryFromJson(one as JsonObject)));

  test("routes requests like the test oracle", async () => {
    let compiledCount = 0;
    await fc.assert(
      fc.property(entries, (given) => {
        const expected = followManually(given, "a");
        if (expected === undefined) return expect(() => compile(given, "a")).toThrow(ChainError);
        compiledCount += 1;
        const found = endsOf(compile(given, "a"));
        expect(found.map(({ failovers }) => failovers)).toEqual(expected.map(({ failovers }) => failovers));
        for (const [at, { shares }] of expected.entries()) {
          const others = found[at]?.shares ?? {};
          expect(Object.keys(others).sort()).toEqual(Object.keys(shares).sort());
          // Each splitter on the path rounds to hundredths.
          for (const [id, share] of Object.entries(shares)) {
            expect(Math.abs(share - (others[id] ?? 0))).toBeLessThan(0.3);
          }
        }
      }),
      { numRuns: 75 },
    );
    expect(compiledCount).toBeGreaterThan(30);
  });
});

const split = (Name: string, ...Splits: readonly JsonObject[]): JsonObject => ({
  Kind: "service-splitter",
  Name,
  Splits,
});

test("nested splitters are flattened and their headers merged", () => {
  const outer = { Add: { a: "1" }, Set: { who: "outer" } };
  const inner = { Set: { who: "inner" }, Remove: ["x"] };
  const { Nodes, StartNode } = web([
    split(
      "web",
      { Weight: 50, Service: "api", RequestHeaders: outer, ResponseHeaders: outer },
      { Weight: 50 },
    ),
    split(
      "api",
      { Weight: 33.33, RequestHeaders: inner, ResponseHeaders: inner },
      { Weight: 66.67, Service: "db" },
    ),
  ]);
  expect(Object.keys(Nodes ?? {}).sort()).toEqual([
    "resolver:api.default.default.dc1",
    "resolver:db.default.default.dc1",
    "resolver:web.default.default.dc1",
    "splitter:web.default.default",
  ]);
  const splits = Nodes?.[StartNode]?.Splits ?? [];
  expect(splits.map(({ Weight }) => Weight)).toEqual([16.67, 33.34, 50]);
  expect(splits[0]?.Definition).toMatchObject({
    RequestHeaders: { Add: { a: "1" }, Set: { who: "inner" }, Remove: ["x"] },
    ResponseHeaders: { Add: { a: "1" }, Set: { who: "outer" }, Remove: ["x"] },
  });
});

test("effective overrides produce Consul's customization hash", () => {
  const overrides = { protocol: "grpc", meshGateway: "local", connectTimeoutNs: 7e9 };
  expect(web([]).CustomizationHash).toBe("");
  expect(web([], { ...noOverrides, protocol: "http", connectTimeoutNs: 5e9 }).CustomizationHash).toBe("");
  expect(web([], overrides).CustomizationHash).toBe("a62bacaf");
  expect(web([split("web", { Weight: 100 })], { ...noOverrides, protocol: "tcp" })).toMatchObject({
    Default: true,
    Protocol: "tcp",
    CustomizationHash: "96f2c150",
  });
});

test("an external service has a single SNI and no mesh gateway", () => {
  const defaults = {
    Kind: "service-defaults",
    Name: "web",
    Protocol: "http",
    ExternalSNI: "x.example",
    MeshGateway: { Mode: "local" },
  };
  expect(web([defaults]).Targets?.["web.default.default.dc1"]).toMatchObject({
    External: true,
    SNI: "x.example",
    Name: "web.default.dc1.internal.t.consul",
    MeshGateway: { Mode: "" },
  });
  const resolver = { Kind: "service-resolver", Name: "web", Subsets: { v1: {} } };
  const refusal = 'service "web" has an external SNI set; cannot define subsets for external services';
  expect(() => web([defaults, resolver])).toThrow(refusal);
});

test("entries that would expand to millions of splits are rejected quickly", () => {
  const both = (Name: string, Service: string): JsonObject =>
    split(Name, { Weight: 50, Service }, { Weight: 50, Service });
  const layers = Array.from({ length: 30 }, (_, at) => both(`s${at}`, `s${at + 1}`));
  expect(() => web([split("web", { Weight: 100, Service: "s0" }), ...layers])).toThrow(
    "more than 10000 splits",
  );
  const row = Array.from({ length: 600 }, (_, at) => split(`s${at}`, { Weight: 100, Service: `s${at + 1}` }));
  expect(() => web([split("web", { Weight: 100, Service: "s0" }), ...row])).toThrow(
    "more than 500 times in a row",
  );
});

test("peered services are valid targets regardless of their protocol", () => {
  const resolver = (Name: string, members: JsonObject): JsonObject => ({
    Kind: "service-resolver",
    Name,
    ...members,
  });
  const [east, west] = ["web.default.default.external.east", "api.default.default.external.west"];
  const Failover = {
    "*": { Targets: [{ Peer: "east" }, { Datacenter: "dc2" }, { Service: "api", Peer: "west" }] },
  };
  const { Nodes, StartNode, Targets, Protocol } = web([
    resolver("web", { Failover }),
    { Kind: "service-defaults", Name: "api", Protocol: "tcp" },
  ]);
  expect(Protocol).toBe("http");
  expect(Nodes?.[StartNode]?.Resolver?.Failover?.Targets).toEqual([east, "web.default.default.dc2", west]);
  expect(Targets?.[west]).toMatchObject({ Service: "api", Peer: "west", Datacenter: "", Name: "", SNI: "" });
  expect(web([resolver("web", { Redirect: { Peer: "east" } })]).StartNode).toBe(`resolver:${east}`);
});

test.each<[JsonObject, string]>([
  [{ Namespace: "spare" }, "v1.cart.spare"],
  [{ Targets: [{ Service: "cart", Namespace: "spare" }] }, "v1.cart.spare"],
  [{ Service: "till", Namespace: "spare" }, "till.spare"],
  [{ Namespace: "plain" }, "cart.plain"],
])("a subset with the failover %j goes to %s", (v1, target) => {
  const cart = { Kind: "service-resolver", Name: "cart", Subsets: { v1: { OnlyPassing: true } } };
  const entries: JsonObject[] = [
    { ...cart, Namespace: "shop", DefaultSubset: "v1", Failover: { v1 } },
    { ...cart, Namespace: "spare" },
  ];
  const { Nodes, StartNode } = compile(
    entries.map((one) => qualifiedEntry(entryFromJson(one))),
    "shop/cart",
  );
  expect(Nodes?.[StartNode]?.Resolver?.Failover?.Targets).toEqual([`${target}.default.dc1`]);
});

describe("a target in a peer", () => {
  const resolver = (Name: string, members: JsonObject): JsonObject => ({
    Kind: "service-resolver",
    Name,
    ...members,
  });
  const failoverTo = (target: JsonObject): JsonObject => ({ Failover: { "*": { Targets: [target] } } });
  const versions = { DefaultSubset: "v1", Subsets: { v1: { Filter: "Service.Meta.version == 1" } } };
  const east = { Service: "db", Peer: "east" };
  const id = "db.default.default.external.east";
  const localGateway = {
    Kind: "service-defaults",
    Name: "db",
    Protocol: "http",
    MeshGateway: { Mode: "local" },
  };

  test.each<JsonObject>([
    resolver("db", { Redirect: { Service: "other" } }),
    resolver("db", { Redirect: { Service: "db", Peer: "west" } }),
    resolver("db", versions),
    resolver("db", failoverTo({ Service: "other" })),
    { Kind: "service-defaults", Name: "db", Protocol: "http", ExternalSNI: "db.example.com" },
  ])("is not routed by %j", (local) => {
    for (const entry of [resolver("web", failoverTo(east)), resolver("web", { Redirect: east })]) {
      const { Targets } = web([entry, local]);
      expect(Targets?.[id]).toBeDefined();
      expect(Targets).toEqual(web([entry]).Targets);
    }
  });

  test("gets no subset from the service that fails over to it", () => {
    const { Targets } = web([resolver("web", { ...versions, ...failoverTo({ Peer: "east" }) })]);
    expect(Targets?.["web.default.default.external.east"]).toMatchObject({
      ServiceSubset: "",
      Subset: { Filter: "" },
    });
  });

  test.each<[JsonObject, JsonObject, [number, string]]>([
    [{ Redirect: east }, {}, [9e9, "local"]],
    [{ Redirect: { Service: "db" } }, failoverTo({ Peer: "east" }), [9e9, "local"]],
    [failoverTo(east), {}, [5e9, ""]],
  ])("behind %j and %j has the timeout and gateway mode %j", (front, back, [ConnectTimeout, Mode]) => {
    const entries = [resolver("web", front), resolver("db", { ConnectTimeout: "9s", ...back }), localGateway];
    expect(web(entries).Targets?.[id]).toMatchObject({ ConnectTimeout, MeshGateway: { Mode } });
  });
});
