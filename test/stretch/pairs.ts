/** Pairs of sizes whose product a server might pay, within one object or between a stored one and a lookup. */
import { bearerToken, holderSecret, sidecar } from "./base.ts";
import { entry, fill, names, times, type Row, type Step } from "./sample.ts";
import { holderReads } from "./writes/acl.ts";
import { agentReads, catalogReads } from "./writes/catalog.ts";
import { meshReads, Parents } from "./writes/config-entries.ts";

type Pairs = Readonly<Record<string, Row["steps"]>>;

const half = (bytes: number): string => fill("a", bytes / 2);
const register = (fields: object): Step => [
  "PUT catalog/register",
  { Node: "host", Address: "a", ...fields },
];
const checks = (bytes: number, fields: object = {}): object[] =>
  names(bytes / 120).map((CheckID) => ({ CheckID, Status: "passing", ...fields }));
const instance = (bytes: number, fields: object): Step =>
  register({ Service: { ID: "i", Service: "db", ...fields }, Checks: checks(bytes, { ServiceID: "i" }) });
const transactions = (ops: readonly object[]): Step[] =>
  times(Math.ceil(ops.length / 128), (at) => ["PUT txn", ops.slice(128 * at, 128 * (at + 1))]);
const services = (count: number, fields: (name: string) => object): Step[] =>
  transactions(
    names(count).map((ID) => ({ Service: { Verb: "set", Node: "host", Service: { ID, ...fields(ID) } } })),
  );
const instances = (count: number): Step[] => services(count, () => ({ Service: "db" }));

const catalog: Pairs = {
  "tags by checks": (bytes) => [instance(bytes, { Tags: names(bytes / 16) })],
  "long tag by checks": (bytes) => [instance(bytes, { Tags: [half(bytes)] })],
  "long tag after checks": (bytes) => [
    instance(bytes, {}),
    register({ Service: { ID: "i", Service: "db", Tags: [half(bytes)] } }),
  ],
  "service name by checks": (bytes) => [instance(bytes, { Service: half(bytes) })],
  "node name by checks": (bytes) => [register({ Node: half(bytes), Checks: checks(bytes) })],
  "tags by tags": (bytes) =>
    [1, 2].map((Port) => register({ Service: { Service: "db", Port, Tags: names(bytes / 8) } })),
  "tags by wanted tags": (bytes) => [
    register({ Service: { Service: "db", Tags: names(bytes / 8) } }),
    [
      `GET health/service/db?${names(bytes / 8)
        .slice(-1_000)
        .map((tag) => `tag=${tag}`)
        .join("&")}`,
    ],
  ],
  "node address by instances": (bytes) => [...instances(bytes / 250), register({ Address: half(bytes) })],
  "node checks by instances": (bytes) => [...instances(bytes / 250), register({ Checks: checks(bytes) })],
  "instances after node checks": (bytes) => [register({ Checks: checks(60_000) }), ...instances(bytes / 250)],
  "instances after node metadata": (bytes) => [
    register({ NodeMeta: { a: fill("a", 37_000) } }),
    ...instances(bytes / 250),
  ],
  "node checks by namespaces": (bytes) => [
    ...names(bytes / 500).flatMap((Name): Step[] => [
      ["PUT namespace", { Name }],
      [`PUT catalog/register?ns=${Name}`, { Node: "host", SkipNodeUpdate: true, Service: { Service: "db" } }],
    ]),
    ...["passing", "critical"].map((Status) => register({ Checks: checks(bytes / 2, { Status }) })),
  ],
  "drain reason by instances": (bytes) => [
    ...instances(bytes / 250),
    [`PUT override/node-drain/host?force&reason=${half(bytes)}`],
  ],
  "checks by a session's checks": (bytes) => [
    register({ Checks: checks(bytes) }),
    ["PUT session/create", { Node: "host", NodeChecks: names(bytes / 120) }],
    register({ Checks: checks(bytes, { Status: "critical" }) }),
  ],
};

const ttlChecks = (bytes: number): object[] => times(bytes / 100, () => ({ TTL: "1h" }));
const local = (fields: object): Step => ["PUT agent/service/register", { Name: "web", ...fields }];

const agent: Pairs = {
  "local ID by checks": (bytes) => [local({ ID: half(bytes), Checks: ttlChecks(bytes) })],
  "local tag by checks": (bytes) => [local({ ID: "i", Tags: [half(bytes)], Checks: ttlChecks(bytes) })],
  "tags by edited tags": (bytes) => [
    local({ ID: "i", Tags: names(bytes / 8) }),
    ["PUT agent/service-update/i", { AddTags: names(bytes / 16, "y"), RemoveTags: names(bytes / 16) }],
  ],
};

const template = (Name: string, Regexp: string, Service: string): Step => [
  "POST query",
  { Name, Template: { Type: "name_prefix_match", Regexp }, Service: { Service } },
];
const lookups = (name: string): Step[] => ["execute", "explain"].map((verb) => [`GET query/${name}/${verb}`]);
const manyGroups = (bytes: number): string => `${"(a*)".repeat(1 + bytes / 1_600)}$`;

const queries: Pairs = {
  "query name by template": (bytes) => [template(half(bytes), "", fill("${name.full}", bytes / 2))],
  "query name by groups": (bytes) => [template(half(bytes), manyGroups(bytes), "${match(1)}")],
  "looked-up name by plain pattern": (bytes) => [
    template("geo-", "^geo-(.*?)-([^-]+?)$", "${match(1)}"),
    ...lookups(`geo-${fill("a-", 2 * bytes)}x`),
  ],
  "looked-up name by groups": (bytes) => [
    template("a", manyGroups(bytes), "${match(1)}"),
    ...lookups(half(bytes)),
  ],
  "looked-up name by template": (bytes) => [
    template("a", "", fill("${name.full}", bytes / 2)),
    ...lookups(half(bytes)),
  ],
  "query tags by targets": (bytes) => [
    [
      "POST query",
      {
        Session: "<session>",
        Service: {
          Service: "db",
          Tags: ["absent", ...names(bytes / 16, "!")],
          Failover: { Targets: times(bytes / 64, () => ({ Namespace: "default" })) },
        },
      },
    ],
    ["GET query/<id>/execute"],
  ],
  "query tags by instances": (bytes) => [
    ...instances(bytes / 250),
    ["POST query", { Name: "q", Service: { Service: "db", Tags: names(bytes / 10, "!") } }],
    ["GET query/q/execute"],
  ],
};

const sources = (count: number): object[] => names(count).map((Name) => ({ Name, Action: "allow" }));
const Upstreams = (count: number): object[] =>
  names(count).map((DestinationName, at) => ({ DestinationName, LocalBindPort: at + 1 }));

const mesh: Pairs = {
  "subsets by failover": (bytes) => [
    entry("service-resolver", "inner", {
      Subsets: Object.fromEntries(names(bytes / 100).map((name) => [name, {}])),
      Failover: { "*": { Datacenters: names(bytes / 100) } },
    }),
    entry("service-router", "db", {
      Routes: names(bytes / 100).map((ServiceSubset) => ({
        Destination: { Service: "inner", ServiceSubset },
      })),
    }),
  ],
  "routes to distinct services": (bytes) => [
    entry("service-router", "db", {
      Routes: names(bytes / 101).map((Service) => ({ Destination: { Service } })),
    }),
  ],
  "plain upstreams": (bytes) => [
    [
      "PUT agent/service/register",
      { ...sidecar, Proxy: { DestinationServiceName: "web", Upstreams: Upstreams(bytes / 50) } },
    ],
  ],
  "services of a terminating gateway": (bytes) => [
    entry("terminating-gateway", "out", { Services: names(bytes / 167).map((Name) => ({ Name })) }),
  ],
  "ingress wildcard by services": (bytes) => [
    ...services(bytes / 250, (Service) => ({ Service, Port: 1, Connect: { Native: true } })),
    entry("ingress-gateway", "in", {
      Listeners: [{ Port: 8080, Protocol: "http", Services: [{ Name: "*" }] }],
    }),
  ],
  "terminating wildcard by services": (bytes) => [
    ...services(bytes / 250, (Service) => ({ Service, Port: 1, Address: "192.0.2.1" })),
    entry("terminating-gateway", "out", { Services: [{ Name: "*" }] }),
  ],
  "splits by removed headers": (bytes) => [
    entry("service-splitter", "inner", {
      Splits: names(bytes / 100).map((Service, at) => ({
        Weight: at === 0 ? 100 : 0,
        Service,
        RequestHeaders: { Set: { a: "b" } },
      })),
    }),
    entry("service-splitter", "db", {
      Splits: [{ Weight: 100, Service: "inner", RequestHeaders: { Remove: names(bytes / 10) } }],
    }),
  ],
  "routes by long service name": (bytes) => [
    entry("service-router", half(bytes), { Routes: times(bytes / 32, () => ({})) }),
  ],
  "empty routes": (bytes) => [entry("service-router", "db", { Routes: times(bytes / 32, () => ({})) })],
  "null routes": (bytes) => [entry("service-router", "db", { Routes: times(bytes / 5, () => null) })],
  "hosts by rules": (bytes) => [
    entry("http-route", "r", {
      Parents,
      Hostnames: names(bytes / 500).map((name) => `${name}.test`),
      Rules: names(bytes / 500, "/").map((Value) => ({
        Matches: [{ Path: { Match: "prefix", Value } }],
        Services: [{ Name: "db" }],
      })),
    }),
  ],
  "gateway name by services": (bytes) => [
    entry("terminating-gateway", half(bytes), { Services: names(bytes / 80).map((Name) => ({ Name })) }),
  ],
  "destination name by sources": (bytes) => [
    entry("service-intentions", half(bytes), { Sources: sources(bytes / 80) }),
    ["GET connect/intentions"],
  ],
  "matched names by intentions": (bytes) => [
    entry("service-intentions", "*", { Sources: sources(bytes / 40) }),
    ...["source", "destination"].map((side): Step => [
      `GET connect/intentions/match?by=${side}${names(bytes / 500)
        .map((name) => `&name=${name}`)
        .join("")}`,
    ]),
  ],
  "proxy name by upstreams": (bytes) => [
    register({
      Service: {
        ...sidecar,
        Name: undefined,
        Service: "p",
        Proxy: { DestinationServiceName: half(bytes), Upstreams: Upstreams(bytes / 120) },
      },
    }),
  ],
  "central config by upstreams": (bytes) => [
    entry("service-defaults", "db", { UpstreamConfig: { Defaults: { EnvoyClusterJSON: half(bytes) } } }),
    register({
      Service: {
        ...sidecar,
        Name: undefined,
        Service: "p",
        Proxy: { DestinationServiceName: "db", Upstreams: Upstreams(bytes / 120) },
      },
    }),
    ["GET health/connect/db?merge-central-config"],
  ],
  "central config by proxies": (bytes) => [
    entry("proxy-defaults", "global", { Config: { protocol: "http", free: half(bytes) } }),
    ...services(bytes / 250, () => ({
      Kind: "connect-proxy",
      Service: "p",
      Port: 1,
      Proxy: { DestinationServiceName: "db" },
    })),
    ["GET health/connect/db?merge-central-config"],
    ["GET catalog/node-services/host?merge-central-config"],
  ],
  "central config by local upstreams": (bytes) => [
    entry("service-defaults", "web", { UpstreamConfig: { Defaults: { EnvoyClusterJSON: half(bytes) } } }),
    [
      "PUT agent/service/register",
      { ...sidecar, Proxy: { DestinationServiceName: "web", Upstreams: Upstreams(bytes / 120) } },
    ],
  ],
  "override by local upstreams": (bytes) => {
    const Overrides = [{ Name: "db", EnvoyClusterJSON: half(bytes) }];
    const copies = names(bytes / 120).map((Datacenter, at) => ({
      DestinationName: "db",
      Datacenter,
      LocalBindPort: at + 1,
    }));
    return [
      entry("service-defaults", "web", { UpstreamConfig: { Overrides } }),
      [
        "PUT agent/service/register",
        { ...sidecar, Proxy: { DestinationServiceName: "web", Upstreams: copies } },
      ],
    ];
  },
  "exported services by consumers": (bytes) => [
    [
      "PUT /api/multicluster/v2/exportedservices/group",
      { data: { services: names(bytes / 100), consumers: names(bytes / 100).map((peer) => ({ peer })) } },
    ],
    ["GET exported-services"],
  ],
};

const acl: Pairs = {
  "claim by bind name": (bytes) => [
    [
      "PUT acl/binding-rule",
      { AuthMethod: "base", BindType: "role", BindName: fill("${value.sub}", bytes / 2) },
    ],
    ["POST acl/login", { AuthMethod: "base", BearerToken: bearerToken(half(bytes)) }],
  ],
  "policy rules by links": (bytes) => [
    ["PUT acl/policy/<policy>", { Name: "base", Rules: `key "${half(bytes)}" { policy = "read" }` }],
    ["PUT acl/token/<token>", { Policies: times(bytes / 40, () => ({ Name: "base" })) }],
    ["GET acl/token/<token>?expanded"],
  ],
  "nested prefixes by long key": (bytes) => [
    [
      "PUT acl/policy/<policy>",
      {
        Name: "base",
        Rules: times(Math.sqrt(bytes), (at) => `key_prefix "${"a".repeat(at)}" { policy = "write" }`).join(
          "\n",
        ),
      },
    ],
    [`PUT kv/${half(bytes)}?token=${holderSecret}`],
  ],
};

const rowsOf = (pairs: Pairs, reads: readonly string[]): readonly Row[] =>
  Object.entries(pairs).map(([title, steps]) => ({ title: `pair: ${title}`, steps, reads, restarts: true }));

export const pairRows = [
  ...rowsOf(catalog, catalogReads),
  ...rowsOf(agent, agentReads),
  ...rowsOf(queries, ["query"]),
  ...rowsOf(mesh, meshReads),
  ...rowsOf(acl, holderReads),
];
