/** The size limits of config entries, at the endpoints. */
import { expect, test } from "bun:test";
import { sizeLimits, sizeProblem, type SizeLimit } from "../../../domain/size-limits.ts";
import { proposeCa } from "../../../fsm/mesh/ca-commands.ts";
import { proposeConfigEntry } from "../../../fsm/mesh/config-commands.ts";
import { stateMachine } from "../../../fsm/state-machine.ts";
import { settled } from "../../../lib/testing/manual-clock.ts";
import { configEntries } from "../../../state/mesh/config-entries.ts";
import { StateStore } from "../../../state/store/store.ts";
import { configEntryApply, configEntryDelete } from "../../../wire/rpc/config-entry-methods.ts";
import { intentionMatch } from "../../../wire/rpc/intention-methods.ts";
import { encodeMsgpack, type JsonObject } from "../../../wire/schema/codec.ts";
import { entryFromJson } from "../../../wire/structs/config/from-json.ts";
import { ConfigEntryRequest } from "../../../wire/structs/config/requests.ts";
import { normalizeEntry } from "../../../wire/structs/config/rules/entry-rules.ts";
import { StoredConfigEntry } from "../../../wire/structs/config/stored-entry.ts";
import { CaConfiguration, CaRequest } from "../../../wire/structs/connect-ca.ts";
import { IntentionQueryRequest } from "../../../wire/structs/intention.ts";
import type { CaService } from "../../context.ts";
import { Server } from "../../server.ts";
import { InstantConsensus, testContext } from "../../testing/kit.ts";
import { discoveryChain } from "../discovery-chains.ts";
import { configEntryEndpoints } from "./config-entry.ts";
import { intentionEndpoints } from "./intention.ts";

const times = <T>(length: number, make: (at: number) => T): T[] =>
  Array.from({ length }, (_, at) => make(at));
const refusal = (limit: SizeLimit): string => sizeProblem(limit, Infinity) ?? "";
const tooManyBranches = refusal(sizeLimits.chainBranches);

const http = { Kind: "proxy-defaults", Name: "global", Config: { protocol: "http" } };
const resolver = (Name: string, datacenters: number): JsonObject => ({
  Kind: "service-resolver",
  Name,
  Subsets: Object.fromEntries(times(200, (at) => [`s${at}`, {}])),
  Failover: { "*": { Datacenters: times(datacenters, (at) => `d${at}`) } },
});
const router = (Service: string, routes: number): JsonObject => ({
  Kind: "service-router",
  Name: "front",
  Routes: times(routes, (at) => ({ Destination: { Service, ServiceSubset: `s${at}` } })),
});

async function setUp() {
  const store = new StateStore();
  const consensus = new InstantConsensus(stateMachine(store));
  const context = { ...testContext(store, consensus), authority: {} as CaService };
  const server = new Server(context, [...configEntryEndpoints, ...intentionEndpoints]);
  const Config = CaConfiguration.make({ ClusterID: "11111111-2222-4333-8444-555555555555" });
  await proposeCa(consensus, CaRequest.make({ Op: "set-config", Config }));

  const requestOf = (json: JsonObject) => ({
    Datacenter: "",
    Token: "",
    Op: "upsert",
    Entry: normalizeEntry(entryFromJson(json)),
  });
  const outcome = (reply: Promise<unknown>): Promise<string> =>
    reply.then(
      () => "ok",
      (error: Error) => error.message,
    );
  const write = (json: JsonObject): Promise<string> =>
    outcome(server.call(configEntryApply, requestOf(json)));
  await write(http);

  return {
    store,
    server,
    outcome,
    write,
    remove: (json: JsonObject) => outcome(server.call(configEntryDelete, requestOf(json))),
    /** Stores an entry as replication or an older leader does. */
    copy: (json: JsonObject) => proposeConfigEntry(consensus, requestOf(json), "copy"),
    /** Stores an entry as a restore does, without validation. */
    restore: (json: JsonObject): void => {
      configEntries.put(store, 1, new StoredConfigEntry(encodeMsgpack(ConfigEntryRequest, requestOf(json))));
      store.commit();
    },
    logLength: () => consensus.status().lastIndex,
    /** Keeps proposals in flight until the returned function applies them. */
    hold: (): (() => void) => {
      const propose = consensus.propose.bind(consensus);
      const log: (() => void)[] = [];
      consensus.propose = (command) =>
        new Promise((resolve) => void log.push(() => resolve(propose(command))));
      return () => {
        consensus.propose = propose;
        for (const apply of log) apply();
      };
    },
  };
}

test("either factor of a chain is refused before the log", async () => {
  const { write, logLength } = await setUp();
  expect([await write(resolver("db", 200)), await write(router("db", 2))]).toEqual(["ok", "ok"]);
  const before = logLength();
  expect(await write(router("db", 200))).toBe(tooManyBranches);
  expect(await write(resolver("DB", 20_000))).toBe(refusal(sizeLimits.chainTargets));
  expect(logLength()).toBe(before);
});

test("targets are limited, whether routes or failover lead to them, and only their growth", async () => {
  const { write, restore } = await setUp();
  const tooManyTargets = refusal(sizeLimits.chainTargets);
  expect([await write(resolver("db", 4999)), await write(resolver("db", 5000))]).toEqual([
    "ok",
    tooManyTargets,
  ]);
  restore(resolver("db", 6000));
  expect(await write(resolver("db", 5999))).toBe("ok");

  // The catch-all route has a target too.
  expect(await write(resolver("db", 48))).toBe("ok");
  expect([await write(router("db", 102)), await write(router("db", 103))]).toEqual(["ok", tooManyTargets]);
  const fanOut = (length: number): JsonObject => ({
    ...router("", 0),
    Routes: times(length, (at) => ({ Destination: { Service: `s${at}` } })),
  });
  expect([await write(fanOut(4999)), await write(fanOut(5000))]).toEqual(["ok", tooManyTargets]);
});

test("splits times header changes are refused", async () => {
  const { write } = await setUp();
  const Splits = times(100, (at) => ({ Weight: 1, Service: `z${at}` }));
  expect(await write({ Kind: "service-splitter", Name: "db", Splits })).toBe("ok");
  const outer = (Remove: readonly string[]): JsonObject => ({
    Kind: "service-splitter",
    Name: "front",
    Splits: [{ Weight: 100, Service: "db", RequestHeaders: { Remove } }],
  });
  expect(await write(outer(times(1000, (at) => `h${at}`)))).toBe(refusal(sizeLimits.chainHeaders));
  expect(await write(outer(times(6, (at) => `${at}`.repeat(16_000))))).toBe(refusal(sizeLimits.chainText));
  expect(await write(outer(["h"]))).toBe("ok");
});

const toDb = { Kind: "service-resolver", Name: "middle", Subsets: resolver("", 0)["Subsets"] ?? null };
const links: readonly (readonly [string, JsonObject])[] = [
  ["a failover", { ...toDb, Failover: { "*": { Service: "db" } } }],
  ["a failover to a peer", { ...toDb, Failover: { "*": { Targets: [{ Service: "db", Peer: "p" }] } } }],
];
const longFilter = {
  Kind: "service-resolver",
  Name: "db",
  Subsets: { v1: { Filter: `Node.Node == "${"x".repeat(30_000)}"` } },
};

test.each(links)("a write is counted in the chains that reach it through %s", async (_, link) => {
  const { write } = await setUp();
  expect([await write(link), await write(router("middle", 200))]).toEqual(["ok", "ok"]);
  expect(await write(longFilter)).toBe(refusal(sizeLimits.chainText));
});

test.each(links)("a link by %s counts while it is in flight", async (_, link) => {
  const { write, hold } = await setUp();
  await write(toDb);
  await write(router("middle", 200));
  const commit = hold();
  const first = write(link);
  await settled();
  const second = write(longFilter);
  await settled();
  commit();
  expect([await first, await second]).toEqual(["ok", refusal(sizeLimits.chainText)]);
});

test("concurrent writes cannot together pass a limit, and a proposal that has ended counts no more", async () => {
  const { write, hold } = await setUp();
  await write(resolver("db", 1));
  const commit = hold();
  const replies = [write(resolver("db", 200))];
  await settled();
  replies.push(write(router("db", 200)));
  await settled();
  commit();
  expect(await Promise.all(replies)).toEqual(["ok", tooManyBranches]);

  await write(resolver("db", 1));
  expect(await write(router("db", 200))).toBe("ok");
});

test("a chain above the limit stays readable, and can change, shrink and go, but not grow", async () => {
  const { store, write, remove, copy } = await setUp();
  // Few targets keep the test quick: the text is above its limit.
  const wide = (datacenters: number): JsonObject => ({
    ...resolver("db", datacenters),
    LoadBalancer: { Policy: "maglev", HashPolicies: [{ Field: "header", FieldValue: "x".repeat(100_000) }] },
  });
  await copy(wide(20));
  await copy(router("db", 20));
  const { Targets } = discoveryChain(store, { service: "front", datacenter: "dc1" });
  expect(Object.keys(Targets ?? {})).toHaveLength(20 * 21 + 1);

  expect(await write({ ...wide(20), ConnectTimeout: "9s" })).toBe("ok");
  expect(await write(wide(21))).toBe(refusal(sizeLimits.chainText));
  expect(await write(router("db", 21))).toBe(refusal(sizeLimits.chainText));
  expect([await write(wide(19)), await write(router("db", 19))]).toEqual(["ok", "ok"]);
  expect(await remove(router("db", 0))).toBe("ok");
});

test("a chain too deep to count accepts only entries that are no larger", async () => {
  const { write, restore } = await setUp();
  const link = (at: number, Datacenter = "abc"): JsonObject => ({
    Kind: "service-resolver",
    Name: `n${at}`,
    Redirect: { Service: `n${at + 1}`, Datacenter },
  });
  for (let at = 0; at < 520; at += 1) restore(link(at));
  expect(await write(link(0, "abcd"))).toBe(refusal(sizeLimits.chainDepth));
  expect(await write(link(0, "ab"))).toBe("ok");
});

test("a small cycle keeps Consul's error", async () => {
  const { write } = await setUp();
  const link = (Name: string, Service: string) => ({
    Kind: "service-splitter",
    Name,
    Splits: [{ Weight: 100, Service }],
  });
  await write(link("a", "b"));
  expect(await write(link("b", "a"))).toStartWith("detected circular reference");
});

test("a read's long options are refused only if many targets repeat them", async () => {
  const { store, write } = await setUp();
  await write(resolver("db", 100));
  const long = "x".repeat(100_000);
  const overrides = { protocol: "", meshGateway: long, connectTimeoutNs: 0 };
  expect(discoveryChain(store, { service: "plain", datacenter: long }).Datacenter).toBe(long);
  for (const options of [{ datacenter: long }, { datacenter: "dc1", overrides }]) {
    expect(() => discoveryChain(store, { service: "db", ...options })).toThrow(refusal(sizeLimits.chainText));
  }
});

test("ordinary options read a chain of any count", async () => {
  const { store, restore } = await setUp();
  // The count takes the longest failover, although no route leads to its subset.
  restore({ ...resolver("db", 0), Failover: { s199: { Datacenters: times(1000, (at) => `d${at}`) } } });
  restore(router("db", 199));
  const datacenter = "d".repeat(63);
  expect(discoveryChain(store, { service: "front", datacenter }).Datacenter).toBe(datacenter);
});

test("a chain at all limits at once is accepted, and its reply is bounded", async () => {
  const { store, write, restore } = await setUp();
  const redirect = (at: number, Service: string) => ({
    Kind: "service-resolver",
    Name: `n${at}`,
    Redirect: { Service },
  });
  for (let at = 1; at < 512; at += 1) restore(redirect(at, at === 511 ? "far" : `n${at + 1}`));
  const Name = "d".repeat(200);
  const Remove = times(990, (at) => `h${at}`);
  const Splits = times(100, (at) => ({ Weight: 1, Service: Name, ServiceSubset: `s${at}` }));
  const entries = [
    { Kind: "service-defaults", Name: "far", Protocol: "http", ExternalSNI: "x".repeat(270) },
    redirect(0, "n1"),
    resolver(Name, 48),
    { Kind: "service-splitter", Name: "inner", Splits },
    {
      Kind: "service-router",
      Name: "front",
      Routes: [{ Service: "inner", RequestHeaders: { Remove } }, { Service: "n0" }].map((Destination) => ({
        Destination,
      })),
    },
  ];
  for (const entry of entries) expect(await write(entry)).toBe("ok");
  expect(await write(resolver(Name, 49))).toBe(refusal(sizeLimits.chainTargets));

  const { Targets } = discoveryChain(store, { service: "front", datacenter: "c".repeat(270) });
  expect(Object.keys(Targets ?? {})).toHaveLength(100 * 49 + 2);
  expect(JSON.stringify(Targets).length).toBeLessThan(6 * sizeLimits.chainText.max);
}, 60_000);

const httpRoute = (hosts: number, Rules: readonly JsonObject[]): JsonObject => ({
  Kind: "http-route",
  Name: "r",
  Hostnames: times(hosts, (at) => `h${at}.example`),
  Rules,
});
const rule = {
  Matches: times(10, (at) => ({ Path: { Match: "prefix", Value: `/${at}` } })),
  Services: times(10, (at) => ({ Name: `s${at}` })),
};
const spellings = (count: number) => times(count, (at) => ({ Name: "S".repeat(at).padEnd(8, "s") }));
const listed = (count: number) => times(count, (at) => ({ Name: `s${at}` }));
const text = (length: number): string => "x".repeat(length);

test.each<readonly [keyof typeof sizeLimits, number, (size: number) => JsonObject]>([
  [
    "repeatedEntryName",
    256,
    (size) => ({
      Kind: "terminating-gateway",
      Name: text(65_536),
      Services: times(size, (at) => ({ Name: `s${at}` })),
    }),
  ],
  [
    "wildcardListeners",
    128,
    (size) => ({
      Kind: "ingress-gateway",
      Name: "in",
      Listeners: times(size + 1, (at) => ({
        Port: at + 1,
        Protocol: "http",
        Services: [{ Name: at === 0 ? "web" : "*" }],
      })),
    }),
  ],
  ["linkedServices", 3000, (size) => ({ Kind: "terminating-gateway", Name: "out", Services: listed(size) })],
  [
    "listedServices",
    5000,
    (size) => ({
      Kind: "ingress-gateway",
      Name: "in",
      Listeners: [{ Port: 80, Protocol: "http", Services: listed(size) }],
    }),
  ],
  ["listedServices", 5000, (size) => httpRoute(1, [{ Services: listed(size) }, { Services: listed(1) }])],
  ["httpRouteCopies", 100, (size) => httpRoute(size, [rule, rule, rule, rule])],
  [
    "httpRouteText",
    1046,
    (size) => httpRoute(size, [{ Filters: { Headers: [{ Set: { a: text(16_000) } }] } }]),
  ],
  ["serviceSpellings", 4, (size) => httpRoute(1, [{ Services: spellings(size) }])],
  [
    "serviceSpellings",
    4,
    (size) => ({
      Kind: "ingress-gateway",
      Name: "in",
      Listeners: [{ Port: 80, Protocol: "http", Services: spellings(size) }],
    }),
  ],
])("%s allows %d, and more only if it is stored", async (name, largest, make) => {
  const { write, copy } = await setUp();
  expect(await write(make(largest))).toBe("ok");
  expect(await write(make(largest + 1))).toBe(refusal(sizeLimits[name]));
  await copy(make(largest + 2));
  expect(await write(make(largest + 1))).toBe("ok");
});

test.each<JsonObject>([
  { Kind: "service-defaults", Name: "db", Protocol: "http", ExternalSNI: text(50_000) },
  { ...http, FailoverPolicy: { Regions: [text(50_000)] } },
])("long settings of $Kind are refused only if many targets repeat them", async (defaults) => {
  const { write, remove, hold } = await setUp();
  const Routes = times(200, () => ({ Destination: { Service: "db" } }));
  const front = { Kind: "service-router", Name: "front", Routes };
  const commit = hold();
  const replies = [write(front)];
  await settled();
  replies.push(write(defaults));
  await settled();
  commit();
  const tooLong = refusal(sizeLimits.chainText);
  expect([...(await Promise.all(replies)), await write(defaults)]).toEqual(["ok", tooLong, tooLong]);

  await remove(front);
  expect([await write(defaults), await write(front)]).toEqual(["ok", tooLong]);
});

test("a match of many names is refused once it repeats too many intentions", async () => {
  const { server, write, outcome } = await setUp();
  const Sources = times(1000, (at) => ({ Name: `s${at}`, Action: "allow" }));
  await write({ Kind: "service-intentions", Name: "*", Sources });
  const match = (names: number): Promise<string> => {
    const Entries = times(names, (at) => ({ Partition: "", Namespace: "", Name: `n${at}` }));
    const Match = { Type: "destination", Entries, WithSamenessGroups: false };
    return outcome(server.call(intentionMatch, IntentionQueryRequest.make({ Match })));
  };
  expect([await match(100), await match(101)]).toEqual(["ok", refusal(sizeLimits.matchedIntentions)]);
});
