import { expect, test } from "bun:test";
import * as fc from "fast-check";
import { sizeLimits } from "../../domain/size-limits.ts";
import type { JsonObject } from "../../wire/schema/codec.ts";
import { entryFromJson } from "../../wire/structs/config/from-json.ts";
import { qualifiedEntry } from "../../wire/structs/config/references.ts";
import { compileChain } from "./compile.ts";
import { entriesIn } from "./entries.ts";
import { ChainError } from "./error.ts";
import { outlineOf, type ChainEntry } from "./outline.ts";
import { ChainCounter, type ChainSize } from "./size.ts";

const http = entryFromJson({ Kind: "proxy-defaults", Name: "global", Config: { protocol: "http" } });
const times = <T>(length: number, make: (at: number) => T): T[] =>
  Array.from({ length }, (_, at) => make(at));
const parse = (json: JsonObject): ChainEntry => qualifiedEntry(entryFromJson(json)) as ChainEntry;

const router = (Name: string, destinations: readonly JsonObject[]): JsonObject => ({
  Kind: "service-router",
  Name,
  Routes: destinations.map((Destination) => ({ Destination })),
});
const splitter = (Name: string, Splits: readonly JsonObject[]): JsonObject => ({
  Kind: "service-splitter",
  Name,
  Splits,
});
const resolver = (Name: string, more: JsonObject): JsonObject => ({
  Kind: "service-resolver",
  Name,
  ...more,
});
const failover = (count: number): JsonObject => ({
  Failover: { "*": { Datacenters: times(count, (at) => `d${at}`) } },
});

/** Entries of one kind and name are versions. */
function counterOf(entries: readonly JsonObject[]): { counter: ChainCounter; lookups: () => number } {
  const known = entries.map(parse).map((entry) => ({ entry, outline: outlineOf(entry) }));
  let lookups = 0;
  const counter = new ChainCounter((kind, name) => {
    lookups += 1;
    return known
      .filter(({ entry }) => entry.Kind === kind && entry.Name.toLowerCase() === name.toLowerCase())
      .flatMap(({ outline }) => outline ?? []);
  });
  return { counter, lookups: () => lookups };
}

const sizeOf = (entries: readonly JsonObject[], name = "a"): ChainSize =>
  counterOf(entries).counter.sizeOf(name);

/** Returns the figures of the compiled chain, or `undefined` if it is invalid. */
function measure(entries: readonly JsonObject[], service: string): Record<string, number> | undefined {
  const find = entriesIn([http, ...entries.map(parse)]);
  try {
    const { Nodes, Targets } = compileChain(find, {
      service,
      datacenter: "dc1",
      trustDomain: "",
      routesPeersLocally: true,
    });
    const nodes = Object.values(Nodes ?? {});
    const splits = nodes.flatMap((node) => node?.Splits ?? []);
    return {
      targets: Object.keys(Targets ?? {}).length,
      links: splits.length + nodes.flatMap((node) => node?.Resolver?.Failover?.Targets ?? []).length,
      headers: splits.flatMap(({ Definition }) => Definition?.RequestHeaders?.Remove ?? []).length,
    };
  } catch (error) {
    if (error instanceof ChainError) return undefined;
    throw error;
  }
}

test("the count bounds the chain of every choice of versions, also with entries missing", async () => {
  const name = fc.constantFrom("a", "b", "c");
  const Service = fc.constantFrom("", "a", "b", "B", "c");
  const ServiceSubset = fc.constantFrom("", "", "", "v1", "v2");
  const headers = fc.subarray(["x", "y", "z"]).map((Remove) => ({ Remove }));
  const legs = fc.array(fc.record({ Service, ServiceSubset, RequestHeaders: headers }), { maxLength: 4 });
  const target = fc.record({ Service, Peer: fc.constantFrom("", "", "p") });
  const settings = fc.oneof(
    target.map((Redirect) => ({ Redirect })),
    fc.nat(9).map(failover),
    fc.array(target, { maxLength: 5 }).map((Targets) => ({ Failover: { "*": { Targets } } })),
  );
  const entry = fc.oneof(
    fc.tuple(name, legs).map(([Name, routes]) => router(Name, routes)),
    fc.tuple(name, legs).map(([Name, splits]) => splitter(Name, splits)),
    fc.tuple(name, settings).map(([Name, more]) => resolver(Name, { Subsets: { v1: {}, v2: {} }, ...more })),
  );

  let compiledCount = 0;
  const choices = fc.array(fc.tuple(entry, fc.constantFrom(true, true, false)), {
    minLength: 4,
    maxLength: 10,
  });
  const property = fc.property(choices, (pairs) => {
    const { counter } = counterOf(pairs.map(([one]) => one));
    const chosen = pairs.filter(([, isChosen]) => isChosen).map(([one]) => one);
    for (const service of ["a", "b", "c"]) {
      const size = counter.sizeOf(service);
      const real = measure(chosen, service);
      if (real === undefined) continue;
      compiledCount += 1;
      expect(real["targets"]).toBeLessThanOrEqual(size.chainBranches);
      expect(real["links"]).toBeLessThanOrEqual(size.chainBranches);
      expect(real["headers"]).toBeLessThanOrEqual(size.chainHeaders);
    }
  });
  await fc.assert(property, { seed: 1, numRuns: 400 });
  expect(compiledCount).toBeGreaterThan(400);
});

test("subsets times failover targets are counted, not expanded", () => {
  const routes = times(3000, (at) => ({ Service: "b", ServiceSubset: `s${at}` }));
  const { counter, lookups } = counterOf([router("a", routes), resolver("b", failover(3000))]);
  expect(counter.sizeOf("a").chainBranches).toBe(3000 * 3001 + 1);
  expect(lookups()).toBeLessThan(3 * 3000);
});

test("routes to one target share its failover, but each repeats the splits and redirects", () => {
  const routes = router(
    "a",
    times(100, () => ({ Service: "b" })),
  );
  expect(sizeOf([routes, resolver("b", failover(10))]).chainBranches).toBe(100 + 10 + 1);
  const splits = splitter(
    "b",
    times(10, (at) => ({ Service: `z${at}` })),
  );
  expect(sizeOf([routes, splits]).chainBranches).toBe(100 * 10 + 10 + 1);
  const redirects = [resolver("b", { Redirect: { Service: "c" } }), resolver("c", { DefaultSubset: "v1" })];
  expect(sizeOf([routes, ...redirects]).chainBranches).toBe(100 * 3 + 1);
});

test("each spelling of a splitter counts", () => {
  const splits = splitter(
    "bb",
    times(10, (at) => ({ Service: `z${at}` })),
  );
  const spelled = (names: readonly string[]): number =>
    sizeOf([
      router(
        "a",
        names.map((Service) => ({ Service })),
      ),
      splits,
    ]).chainBranches;
  expect(spelled(["bb", "Bb", "bB"]) - spelled(["bb", "bb", "bb"])).toBe(20);
});

test("a header change counts for each flattened split that gets it", () => {
  const changes = { Add: { a: "12" }, Set: { b: "12" }, Remove: ["xyz"] };
  const inner = splitter(
    "b",
    times(10, (at) => ({ Service: `z${at}` })),
  );
  const outer = (more: JsonObject): ChainSize => sizeOf([splitter("a", [{ Service: "b", ...more }]), inner]);
  const size = outer({ RequestHeaders: changes, ResponseHeaders: changes });
  // Once in the splitter, and once in the route to it.
  expect(size.chainHeaders).toBe(2 * 10 * 6);
  expect(size.chainText - outer({}).chainText).toBe(2 * 10 * 6 * 3);
});

const long = "x".repeat(5000);
test.each<readonly [string, readonly JsonObject[]]>([
  ["datacenter", [resolver("b", { Redirect: { Datacenter: long } })]],
  ["peer", [resolver("b", { Failover: { "*": { Targets: [{ Peer: long }] } } })]],
  ["service", [splitter("b", [{ Service: long }])]],
  ["protocol", [{ Kind: "service-defaults", Name: "b", Protocol: long }]],
  ["SNI", [{ Kind: "service-defaults", Name: "b", ExternalSNI: long }, resolver("b", {})]],
  ["default protocol", [{ Kind: "proxy-defaults", Name: "global", Config: { protocol: long } }]],
  ["default region", [{ Kind: "proxy-defaults", Name: "global", FailoverPolicy: { Regions: [long] } }]],
  ["filter", [resolver("b", { Subsets: { v1: { Filter: long } } })]],
  ["hash policy", [resolver("b", { LoadBalancer: { HashPolicies: [{ FieldValue: long }] } })]],
  ["region", [resolver("b", { Failover: { "*": { Policy: { Regions: [long] } } } })]],
  [
    "partition",
    [
      router(
        "a",
        times(100, () => ({ Partition: long })),
      ),
    ],
  ],
])("a long %s counts for each target", (_, entries) => {
  const routes = router(
    "a",
    times(100, () => ({ Service: "b" })),
  );
  expect(sizeOf([routes]).chainText).toBeLessThan(1000);
  expect(sizeOf([routes, ...entries]).chainText).toBeGreaterThan(100 * long.length);
});

test("a peer's service has the resolver of the chain's namespace", () => {
  const peered = resolver("a", { Namespace: "team", Redirect: { Service: "b", Peer: "p" } });
  const local = resolver("b", { Namespace: "team", ...failover(50) });
  expect(measure([peered, local], "team/a")?.["targets"]).toBe(51);
  expect(sizeOf([peered, local], "team/a").chainBranches).toBeGreaterThanOrEqual(51);

  // Its failover targets are in the peer's namespace, and follow the redirects there.
  const redirects = times(10, (at) =>
    resolver(at === 0 ? "b" : `r${at}`, { Redirect: { Service: `r${at + 1}` } }),
  );
  expect(sizeOf([peered, local, ...redirects], "team/a").chainBranches).toBeGreaterThan(50 * 10);
});

test("a version that closes a cycle hides no path of the others", () => {
  const { counter } = counterOf([
    splitter("a", [{ Service: "b" }]),
    splitter(
      "a",
      times(100, (at) => ({ Service: `z${at}` })),
    ),
    splitter(
      "b",
      times(100, () => ({ Service: "a" })),
    ),
  ]);
  counter.sizeOf("a");
  expect(counter.sizeOf("b").chainBranches).toBeGreaterThan(100 * 100);
});

test("the count of a dense cycle or a long path is abandoned", () => {
  const names = times(14, (at) => `n${at}`);
  const dense = counterOf(
    names.map((name) =>
      splitter(
        name,
        names.map((Service) => ({ Service })),
      ),
    ),
  );
  expect(dense.counter.sizeOf("n0").chainBranches).toBe(Infinity);
  expect(dense.lookups()).toBeLessThan(20 * sizeLimits.chainBranches.max);
  expect(dense.counter.sizeOf("other").chainBranches).toBe(1);

  const path = (length: number): ChainSize =>
    sizeOf(
      times(length, (at) => resolver(`n${at}`, { Redirect: { Service: `n${at + 1}` } })),
      "n0",
    );
  expect(path(sizeLimits.chainDepth.max).chainDepth).toBe(sizeLimits.chainDepth.max);
  expect(path(600).chainDepth).toBe(Infinity);
});
