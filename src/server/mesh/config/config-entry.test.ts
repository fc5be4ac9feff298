import { describe, expect, test } from "bun:test";
import { allowAll } from "../../../acl/authorizer.ts";
import { mayOnly, testAccess } from "../../../acl/testing/kit.ts";
import { splitQualified } from "../../../domain/qualified-name.ts";
import { proposeCa } from "../../../fsm/mesh/ca-commands.ts";
import { proposeConfigEntry } from "../../../fsm/mesh/config-commands.ts";
import { secondNs } from "../../../lib/duration.ts";
import { utf8ByteString } from "../../../lib/bytes/byte-string.ts";
import type { Member } from "../../../ports/members.ts";
import { rejection } from "../../../lib/testing/rejection.ts";
import { StateStore } from "../../../state/store/store.ts";
import * as methods from "../../../wire/rpc/config-entry-methods.ts";
import { discoveryChainGet } from "../../../wire/rpc/discovery-chain-methods.ts";
import { streamRead } from "../../../wire/rpc/stream-methods.ts";
import { type JsonObject, decodeMsgpack, encodeMsgpack } from "../../../wire/schema/codec.ts";
import { emptyEntry } from "../../../wire/structs/config/entry.ts";
import { entryFromJson } from "../../../wire/structs/config/from-json.ts";
import { ConfigEntryListAllRequest, ConfigEntryQuery } from "../../../wire/structs/config/requests.ts";
import { CaConfiguration, CaRequest } from "../../../wire/structs/connect-ca.ts";
import { DiscoveryChainRequest } from "../../../wire/structs/discovery-chain.ts";
import { ServiceConfigRequest } from "../../../wire/structs/service-config.ts";
import { StreamRequest, type StreamReply } from "../../../wire/structs/stream.ts";
import type { CaService, RootContext } from "../../context.ts";
import { withFeatureGate } from "../../mixed-cluster.ts";
import { Server } from "../../server.ts";
import { InstantConsensus, testContext, testPool } from "../../testing/kit.ts";
import { configEntryEndpoints } from "./config-entry.ts";
import { discoveryChainEndpoints } from "../discovery-chain.ts";
import { serviceConfigEndpoints } from "../service-config.ts";
import { streamEndpoints } from "../../stream/stream.ts";
import { stateMachine } from "../../../fsm/state-machine.ts";

function newContext(): RootContext {
  const store = new StateStore();
  return testContext(store, new InstantConsensus(stateMachine(store)));
}

function open(more: Partial<RootContext> = {}): Server {
  const context = { ...newContext(), ...more };
  return new Server({ ...context, consensus: withFeatureGate(context.consensus, context) }, [
    ...configEntryEndpoints,
    ...streamEndpoints(),
    ...discoveryChainEndpoints,
    ...serviceConfigEndpoints,
  ]);
}

function write(server: Server, json: JsonObject, cas?: number): Promise<boolean> {
  const given = entryFromJson(json);
  const Entry = cas === undefined ? given : { ...given, ModifyIndex: cas };
  const Op = cas === undefined ? "upsert" : "upsert-cas";
  return server.call(methods.configEntryApply, { Datacenter: "dc1", Entry, Op, Token: "" });
}

const web = { Kind: "service-defaults", Name: "web", Protocol: "HTTP" } as const;

test.each([
  { Kind: "service-defaults", Name: "web" },
  { Kind: "proxy-defaults", Name: "global" },
])("$Kind gets a registration's rules for exposed paths", async (entry) => {
  const path = { Path: "/a", ListenerPort: 21_500, LocalPathPort: 80 };
  const expose = (...Paths: JsonObject[]): Promise<boolean> =>
    write(open(), { ...entry, Meta: { "consul-a.b/c": "d" }, Expose: { Paths } });
  expect(await expose(path, { ...path, ListenerPort: 21_501, Protocol: "HTTP2" })).toBe(true);

  const refused: readonly [JsonObject[], string][] = [
    [[path, { ...path, Path: "/b" }], "duplicate listener ports"],
    [[{ ...path, Protocol: "tcp" }], "protocol 'tcp' not supported"],
    [[{ ...path, Path: "" }], "empty path"],
    [[{ ...path, ListenerPort: 0 }], "invalid listener port"],
    [[{ ...path, LocalPathPort: 65_536 }], "invalid LocalPathPort"],
  ];
  for (const [paths, text] of refused) expect(await rejection(expose(...paths))).toThrow(text);
});

describe("config entries", () => {
  test("are looked up case-insensitively and support check-and-set", async () => {
    const server = open();
    expect(await write(server, web)).toBe(true);
    const query = ConfigEntryQuery.make({ Kind: "service-defaults", Name: "WEB" });
    const first = await server.call(methods.configEntryGet, query);
    expect(first.Entry).toMatchObject({ Name: "web", Protocol: "http" });
    expect(await write(server, { ...web, Protocol: "grpc" }, 77)).toBe(false);
    expect(await write(server, { ...web, Protocol: "grpc" }, first.Entry?.ModifyIndex)).toBe(true);
    const changed = await server.call(methods.configEntryGet, query);
    expect(changed.Entry).toMatchObject({ Protocol: "grpc", CreateIndex: first.Entry?.CreateIndex });
    expect(await write(server, { ...web, Protocol: "grpc" })).toBe(true);
    expect((await server.call(methods.configEntryGet, query)).Index).toBe(changed.Index);
  });

  test("are forwarded to the primary datacenter, except exported-services, which must target it", async () => {
    const primary = open();
    const server = open({ primary });
    expect(await write(server, web)).toBe(true);
    const query = ConfigEntryQuery.make({ Kind: "service-defaults", Name: "web" });
    expect((await primary.call(methods.configEntryGet, query)).Entry).toMatchObject({ Name: "web" });
    const exported = { Kind: "exported-services", Name: "default", Services: [] };
    const refused = "exported-services writes must not target secondary datacenters.";
    expect(await rejection(write(server, exported))).toThrow(refused);
  });

  test("are refused if their patterns and filters are too costly as a whole", async () => {
    const server = open();
    await write(server, web);
    const many = <T>(count: number, item: T): T[] => Array.from({ length: count }, () => item);
    const [wide, folded] = [".{1000}".repeat(4), `(?i)${"[B-\\x{1E942}]".repeat(500)}`];
    const router = (count: number, PathRegex: string): JsonObject => ({
      Kind: "service-router",
      Name: "web",
      Routes: many(count, { Match: { HTTP: { PathRegex } } }),
    });
    const resolver = (count: number, Filter: string): JsonObject => ({
      Kind: "service-resolver",
      Name: "web",
      Subsets: Object.fromEntries(many(count, { Filter }).map((subset, at) => [`v${at}`, subset])),
    });
    const costly = [
      router(30, wide),
      { ...web, RateLimits: { InstanceLevel: { Routes: [{ RequestsPerSecond: 1, PathRegex: folded }] } } },
      {
        Kind: "http-route",
        Name: "web",
        Rules: [{ Matches: many(30, { Path: { Match: "regex", Value: wide } }) }],
      },
      resolver(30, `Service.ID matches "${wide}"`),
      resolver(1, many(2, `Service.ID matches "${wide}"`).join(" or ")),
    ];
    for (const entry of costly) expect(await rejection(write(server, entry))).toThrow("too large");
    expect(
      await write(server, router(500, "/users/[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}/[^/]{1,64}")),
    ).toBe(true);
  });

  test("cannot export the consul service", async () => {
    const Services = ["web", "consul"].map((Name) => ({ Name, Consumers: [{ Peer: "east" }] }));
    const written = write(open(), { Kind: "exported-services", Name: "default", Services });
    expect(await rejection(written)).toThrow('Services[1]: the service "consul" cannot be exported');
  });

  test("can be streamed, filtered by ACLs", async () => {
    const reader = mayOnly((right, name) => right === "service:read" && name === "web");
    const server = open({ access: testAccess((secret) => (secret === "reader" ? reader : allowAll)) });
    const follow = (from?: number, Token = ""): Promise<StreamReply> => {
      const cursor = { Resume: from !== undefined, MinQueryIndex: from ?? 0 };
      const Topics = [utf8ByteString("config")];
      return server.call(streamRead, StreamRequest.make({ Datacenter: "dc1", Topics, Token, ...cursor }));
    };
    const eventsOf = ({ Events }: StreamReply): readonly string[] =>
      (Events ?? []).map(({ Data }) => {
        const { op, key, row } = JSON.parse(Data) as { op: string; key: string; row?: { Name: string } };
        return `${op} ${key} ${row?.Name ?? ""}`.trim();
      });
    await write(server, web);
    const first = await follow();
    expect(eventsOf(first)).toEqual(["put service-defaults/web web"]);
    await write(server, { ...web, Name: "Db" });
    await server.call(methods.configEntryDelete, {
      Datacenter: "dc1",
      Entry: emptyEntry("service-defaults", "web"),
      Op: "delete",
      Token: "",
    });
    expect(eventsOf(await follow(first.Index))).toEqual([
      "put service-defaults/db Db",
      "delete service-defaults/web",
    ]);
    expect(eventsOf(await follow(first.Index, "reader"))).toEqual(["delete service-defaults/web"]);
  });

  test("wake only the blocking queries that watch them", async () => {
    const server = open();
    await write(server, web);
    const wait = async (Name: string, seen: number): Promise<string> => {
      const MaxQueryTime = 60 * secondNs;
      const query = ConfigEntryQuery.make({
        Kind: "service-defaults",
        Name,
        MinQueryIndex: seen,
        MaxQueryTime,
      });
      const { Entry } = await server.call(methods.configEntryGet, query);
      return Entry?.Kind === "service-defaults" ? Entry.Protocol : "";
    };
    const { Index } = await server.call(
      methods.configEntryGet,
      ConfigEntryQuery.make({ Kind: "service-defaults", Name: "web" }),
    );
    const next = wait("web", Index);
    const born = wait("db", Index);
    await write(server, { ...web, Protocol: "grpc" });
    expect(await next).toBe("grpc");
    await write(server, { ...web, Name: "db" });
    expect(await born).toBe("http");
  });

  test("for routing require a compatible service protocol", async () => {
    const server = open();
    const splitter = { Kind: "service-splitter", Name: "web", Splits: [{ Weight: 100 }] };
    const refusal = 'discovery chain "web" uses a protocol "tcp" that does not permit advanced routing';
    expect(await rejection(write(server, splitter))).toThrow(refusal);
    await write(server, { Kind: "proxy-defaults", Name: "global", Config: { protocol: "http" } });
    expect(await write(server, splitter)).toBe(true);
    expect(await rejection(write(server, { ...web, Protocol: "tcp" }))).toThrow(refusal);
    const gone = {
      Datacenter: "dc1",
      Entry: emptyEntry("proxy-defaults", "global"),
      Op: "delete",
      Token: "",
    };
    expect(await rejection(server.call(methods.configEntryDelete, gone))).toThrow(refusal);
  });

  test("round-trip through the RPC encoding of each kind", async () => {
    const server = open();
    await write(server, { ...web, UpstreamConfig: { Overrides: [{ Name: "db", ConnectTimeoutMs: 5 }] } });
    await write(server, { Kind: "proxy-defaults", Name: "global", Config: { a: [1, "x"] } });
    await write(server, { Kind: "mesh", TransparentProxy: { MeshDestinationsOnly: true } });
    const Kinds = ["mesh", "proxy-defaults", "service-defaults"];
    const all = await server.call(methods.configEntryListAll, ConfigEntryListAllRequest.make({ Kinds }));
    expect(all.Entries.map(({ Kind }): string => Kind)).toEqual(Kinds);
    const { reply } = methods.configEntryListAll;
    expect(decodeMsgpack(reply, encodeMsgpack(reply, all))).toEqual(all);
    const some = await server.call(
      methods.configEntryList,
      ConfigEntryQuery.make({ Kind: "proxy-defaults" }),
    );
    expect(
      decodeMsgpack(methods.configEntryList.reply, encodeMsgpack(methods.configEntryList.reply, some)),
    ).toEqual(some);
    const filtered = async (Filter: string): Promise<unknown> =>
      (
        await server.call(
          methods.configEntryList,
          ConfigEntryQuery.make({ Kind: "service-defaults", Filter }),
        )
      ).Entries;
    expect(await filtered('Namespace == "default"')).toEqual(all.Entries.slice(-1));
    expect(await filtered('Namespace != "default"')).toEqual([]);
  });

  test("require the write permission of their kind and are filtered on reads", async () => {
    const access = testAccess(() => mayOnly((right, name) => right.startsWith("service:") && name === "web"));
    const server = open({ access });
    expect(await write(server, web)).toBe(true);
    expect(await rejection(write(server, { ...web, Name: "db" }))).toThrow("Permission denied");
    expect(await rejection(write(server, { Kind: "mesh" }))).toThrow("Permission denied");
    const redirect = { Kind: "service-resolver", Name: "web", Redirect: { Service: "db" } };
    expect(await rejection(write(server, redirect))).toThrow("Permission denied");
  });
});

test("gateway names are unique across kinds, and listeners match their services' protocols", async () => {
  const server = open();
  const services = [{ Name: "web" }];
  const ingress = {
    Kind: "ingress-gateway",
    Name: "in",
    Listeners: [{ Port: 80, Protocol: "http", Services: services }],
  };
  expect(await rejection(write(server, ingress))).toThrow(
    'service "web" has protocol "tcp", which does not match defined listener protocol "http"',
  );
  await write(server, web);
  expect(await write(server, ingress)).toBe(true);
  expect(await rejection(write(server, { ...web, Protocol: "grpc" }))).toThrow(
    "does not match defined listener protocol",
  );
  expect(
    await rejection(write(server, { Kind: "terminating-gateway", Name: "in", Services: services })),
  ).toThrow('a "ingress-gateway" config entry with that name already exists');
});

test("intentions can only reference existing JWT providers", async () => {
  const authority = { sign: neverCalled, signIntermediate: neverCalled, configure: neverCalled };
  const server = open({ authority });
  const intentions = {
    Kind: "service-intentions",
    Name: "web",
    JWT: { Providers: [{ Name: "idp" }] },
    Sources: [{ Name: "*", Action: "allow" }],
  };
  expect(await rejection(write(server, intentions))).toThrow(
    "Referenced JWT Provider does not exist. Provider Name: idp",
  );
  await write(server, {
    Kind: "jwt-provider",
    Name: "idp",
    JSONWebKeySet: { Local: { JWKS: "eyJrZXlzIjpbXX0=" } },
  });
  expect(await write(server, intentions)).toBe(true);
  const gone = { Datacenter: "dc1", Entry: emptyEntry("jwt-provider", "idp"), Op: "delete", Token: "" };
  expect(await rejection(server.call(methods.configEntryDelete, gone))).toThrow("referenced by an intention");
});

function neverCalled(): Promise<never> {
  return Promise.reject(new Error("nobody asks for certificates here"));
}

const allHttp = { Kind: "proxy-defaults", Name: "global", Config: { protocol: "http" } } as const;

describe("a read under a name in another letter case", () => {
  async function openWith(entry: JsonObject): Promise<Server> {
    const context = newContext();
    const Config = CaConfiguration.make({ ClusterID: "11111111-2222-4333-8444-555555555555" });
    await proposeCa(context.consensus, CaRequest.make({ Op: "set-config", Config }));
    // A token's secret lists the names that it may read.
    const access = testAccess((secret) =>
      secret === "" ? allowAll : mayOnly((_right, name) => secret.split(",").includes(name)),
    );
    // The endpoint only checks that the mesh has a CA.
    const authority = {} as NonNullable<RootContext["authority"]>;
    const server = open({ ...context, access, authority });
    await write(server, allHttp);
    await write(server, entry);
    return server;
  }
  const denied = `'service:read' on "web"`;

  test.each<JsonObject>([
    web,
    { Kind: "service-router", Name: "web", Routes: [{ Destination: { Service: "db" } }] },
    { Kind: "service-splitter", Name: "web", Splits: [{ Weight: 100, Service: "db" }] },
    { Kind: "service-resolver", Name: "web", Redirect: { Service: "db" } },
  ])("of a discovery chain requires permission on the stored $Kind", async (entry) => {
    const server = await openWith(entry);
    const read = (Token: string) =>
      server.call(discoveryChainGet, DiscoveryChainRequest.make({ Name: "WEB", Token }));
    expect(await rejection(read("WEB"))).toThrow(denied);
    expect((await read("WEB,web")).Chain?.ServiceName).toBe("WEB");
  });

  test("of a service config requires permission on the stored service-defaults", async () => {
    const server = await openWith({ ...web, Meta: { owner: "a" } });
    const read = (Token: string) =>
      server.call(methods.resolveServiceConfig, ServiceConfigRequest.make({ Name: "WEB", Token }));
    expect(await rejection(read("WEB"))).toThrow(denied);
    expect((await read("WEB,web")).Meta).toEqual({ owner: "a" });
  });
});

test("a service config is refused if its upstreams repeat too much of their defaults", async () => {
  const server = open();
  await write(server, { ...web, UpstreamConfig: { Defaults: { EnvoyClusterJSON: "x".repeat(160_000) } } });
  const resolve = (length: number) => {
    const UpstreamServiceNames = Array.from({ length }, (_, at) => ({
      ServiceName: splitQualified(`s${at}`),
      Peer: "",
    }));
    return server.call(
      methods.resolveServiceConfig,
      ServiceConfigRequest.make({ Name: "web", UpstreamServiceNames }),
    );
  };

  expect((await resolve(100)).UpstreamConfigs?.length).toBeGreaterThanOrEqual(100);
  expect(await rejection(resolve(110))).toThrow(
    "the central settings of a proxy's upstreams may have at most",
  );
});

const withConsul: RootContext["pool"] = {
  ...testPool,
  members: () =>
    testPool.members().map(({ tags: { ft_proconsul: _mark, ...tags }, ...member }) => ({ ...member, tags })),
};

const collector = { Config: { GrpcService: { Target: { URI: "127.0.0.1:4317" } } } };
const logging = { EnvoyExtensions: [{ Name: "builtin/otel-access-logging", Arguments: collector }] };

const listening = (listener: JsonObject): JsonObject => ({
  Kind: "api-gateway",
  Name: "gw",
  Listeners: [{ Name: "a", Port: 1, Protocol: "http", ...listener }],
});

test.each([
  [
    "The kind file-system-certificate",
    { Kind: "file-system-certificate", Name: "c", Certificate: "/c", PrivateKey: "/k" },
  ],
  [
    "The kind file-system-certificate",
    listening({ TLS: { Certificates: [{ Kind: "file-system-certificate", Name: "c" }] } }),
  ],
  ["The listener protocol grpc", listening({ Protocol: "grpc" })],
  ["The extension builtin/otel-access-logging", { Kind: "service-defaults", Name: "web", ...logging }],
  ["The extension builtin/otel-access-logging", { Kind: "proxy-defaults", Name: "global", ...logging }],
])("%s is refused beside a Consul server", async (subject, json) => {
  const server = open({ ...newContext(), pool: withConsul });
  expect(await rejection(write(server, json))).toThrow(`${subject} requires all servers`);
  expect(await write(server, listening({}))).toBe(true);
  expect(await write(open(newContext()), json)).toBe(true);
});

describe("a restriction that an older agent would drop", () => {
  const JWT = { Providers: [{ Name: "sso" }] };
  const SDS = { ClusterName: "sds", CertResource: "shop" };
  const route = (rule: JsonObject): JsonObject => ({
    Kind: "http-route",
    Name: "r",
    Hostnames: ["shop.example"],
    Parents: [{ Name: "gw" }],
    Rules: [{ Services: [{ Name: "web" }], ...rule }],
  });
  const intention = (header: JsonObject): JsonObject => ({
    Kind: "service-intentions",
    Name: "web",
    Sources: [
      { Name: "a", Permissions: [{ Action: "allow", HTTP: { Header: [{ Name: "x", ...header }] } }] },
    ],
  });
  const beside = (more: Partial<Member>): readonly Member[] =>
    testPool.members().flatMap((self) => [self, { ...self, name: "old", tags: { role: "node" }, ...more }]);
  const withClient = (more: Partial<Member> = {}): Server =>
    open({ authority: {} as CaService, pool: { ...testPool, members: () => beside(more) } });

  test.each<[string, JsonObject]>([
    ["Contains", intention({ Contains: "a" })],
    ["IgnoreCase", intention({ Exact: "a", IgnoreCase: true })],
    ["JWT", listening({ Default: { JWT } })],
    ["JWT", listening({ Override: { JWT } })],
    ["TLS", { ...listening({}), TLS: { Enabled: true } }],
    ["TLS.SDS", listening({ TLS: { SDS } })],
    [
      "file-system-certificate",
      listening({ TLS: { Certificates: [{ Kind: "file-system-certificate", Name: "c" }] } }),
    ],
    ["JWT", route({ Filters: { JWT } })],
    ["JWT", route({ Services: [{ Name: "web", Filters: { JWT } }] })],
    ["TLS.SDS", route({ Services: [{ Name: "web", TLS: { SDS } }] })],
    ["Invert", route({ Matches: [{ Headers: [{ Name: "x", Match: "present", Invert: true }] }] })],
  ])("%s is refused while that agent is alive", async (name, json) => {
    expect(await rejection(write(withClient(), json))).toThrow(
      `${name} in ${json["Kind"] as string} requires all agents to run a current Proconsul: old does not`,
    );
  });

  test("is refused beside an older server of another datacenter", async () => {
    const server = open({ ...newContext(), wideAreaMembers: () => beside({ name: "old.dc2" }) });
    expect(await rejection(write(server, route({ Filters: { JWT } })))).toThrow("old.dc2 does not");
  });

  test("stays writable once it is stored, and other fields are not affected", async () => {
    const member: { status: Member["status"] } = { status: "left" };
    const server = withClient(member);
    expect(await write(server, route({ Filters: { JWT } }))).toBe(true);
    member.status = "alive";
    expect(await write(server, route({ Filters: { JWT: { Providers: [{ Name: "other" }] } } }))).toBe(true);
    expect(await write(withClient(), route({ Filters: { RetryFilter: { NumRetries: 2 }, JWT: {} } }))).toBe(
      true,
    );
  });
});

describe("nested splitters with header modifiers", () => {
  const splitter = (Name: string, Service: string, more: JsonObject = {}): JsonObject => ({
    Kind: "service-splitter",
    Name,
    Splits: [{ Weight: 100, Service, ...more }],
  });
  const [add, set] = [{ Add: { a: "1" } }, { Set: { b: "2" } }];

  /** Stores entries with nil maps, as a Consul leader does. */
  async function openWith(stored: readonly JsonObject[], pool = withConsul): Promise<Server> {
    const context = newContext();
    for (const json of [allHttp, ...stored]) {
      await proposeConfigEntry(context.consensus, {
        Datacenter: "dc1",
        Entry: entryFromJson(json),
        Op: "upsert",
        Token: "",
      });
    }
    return open({ ...context, pool });
  }

  test("are stored without nil maps, on which Consul panics", async () => {
    const server = await openWith([]);
    await write(server, splitter("a", "b", { RequestHeaders: add, ResponseHeaders: set }));
    expect(await write(server, splitter("b", "c", { RequestHeaders: set }))).toBe(true);
    const query = ConfigEntryQuery.make({ Kind: "service-splitter", Name: "a" });
    const { Entry } = await server.call(methods.configEntryGet, query);
    const split = Entry?.Kind === "service-splitter" ? Entry.Splits?.[0] : undefined;
    expect([split?.RequestHeaders?.Set, split?.ResponseHeaders?.Add]).toEqual([{}, {}]);
  });

  const outer = splitter("a", "b", { RequestHeaders: add });
  const inner = splitter("c", "d", { ResponseHeaders: set });

  test.each([
    { name: "a", stored: [outer], written: splitter("b", "c", { RequestHeaders: set }) },
    { name: "c", stored: [inner], written: splitter("b", "c", { ResponseHeaders: add }) },
    { name: "a", stored: [outer, splitter("c", "d", { RequestHeaders: set })], written: splitter("b", "c") },
  ])("are refused beside a Consul server until $name is rewritten", async ({ name, stored, written }) => {
    expect(await write(await openWith(stored, testPool), written)).toBe(true);
    const server = await openWith(stored);
    expect(await rejection(write(server, written))).toThrow(`Write service-splitter "${name}" again`);
    await write(server, name === "a" ? outer : inner);
    expect(await write(server, written)).toBe(true);
  });

  test.each([
    splitter("b", "c", { RequestHeaders: add, ResponseHeaders: set }),
    splitter("other", "a", { RequestHeaders: set }),
    splitter("other", "c", { RequestHeaders: set }),
  ])("are accepted if Consul assigns to no nil map", async (written) => {
    expect(await write(await openWith([outer, inner]), written)).toBe(true);
  });
});
