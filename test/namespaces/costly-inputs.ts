/** The most costly state and requests of a namespace's administrator that the route table cannot derive. */
import { jwtMethod } from "../wake-ups/writes.ts";
import type { Write } from "./writes.ts";

export const quota = {
  Keys: 5000,
  Bytes: 8 << 20,
  Instances: 500,
  Checks: 1000,
  Sessions: 100,
  Objects: 200,
};

const times = <T>(length: number, item: (at: number) => T): T[] =>
  Array.from({ length }, (_, at) => item(at));
export const names = (count: number): string[] => times(count, (at) => `s${at}`);
const pairs = (count: number): object => Object.fromEntries(names(count).map((name) => [name, name]));
const node = { Node: "n1", SkipNodeUpdate: true };

function transactions(ops: readonly object[]): Write[] {
  return times(Math.ceil(ops.length / 128), (at) => ["PUT txn", ops.slice(128 * at, 128 * (at + 1))]);
}

const setKeys = (count: number, bytes: number): Write[] =>
  transactions(
    times(count, (at) => ({ KV: { Verb: "set", Key: `a/${at}`, Value: btoa("v".repeat(bytes)) } })),
  );

/** Leaves a little room in each quota for the measured writes. */
export const filling = (): readonly Write[] => [
  ...setKeys(quota.Keys - 200, 600),
  ...transactions(
    names(quota.Instances - 20).flatMap((ID) => [
      {
        Service: { Verb: "set", Node: "n1", Service: { ID, Service: "a", Tags: names(20), Meta: pairs(8) } },
      },
      ...["x", "y"].map((kind) => ({
        Check: {
          Verb: "set",
          Check: { Node: "n1", CheckID: ID + kind, ServiceID: ID, Output: "ab".repeat(500) },
        },
      })),
    ]),
  ),
  ...times(quota.Sessions - 20, (): Write => ["PUT session/create", { Node: "n1", NodeChecks: [] }]),
];

const entry = (Kind: string, Name: string, fields: object): Write => [
  "PUT config",
  { Kind, Name, ...fields },
];
const get = (...paths: string[]): Write[] => paths.map((path) => [`GET ${path}`]);
const register = (fields: object): Write => ["PUT catalog/register", { ...node, ...fields }];
const catalogReads = get(
  "health/service/a",
  "catalog/service/a",
  "catalog/services",
  "health/state/any",
  "internal/ui/services",
  "internal/ui/nodes",
  "internal/ui/service-topology/a?kind=",
);
const chainReads = get("discovery-chain/a", "internal/ui/service-topology/a?kind=");
const secret = "cccccccc-0000-4000-8000-000000000000";
const useToken = (grants: object): Write[] => [
  ["PUT acl/token", { SecretID: secret, ...grants }],
  ...get(`kv/a?token=${secret}`, `agent/services?token=${secret}`),
];
const useRules = (Rules: string): Write[] => [
  ["PUT acl/policy", { Name: "p", Rules }],
  ...useToken({ Policies: [{ Name: "p" }] }),
];
const filtered = (filter: string): Write[] => get(`health/state/any?filter=${encodeURIComponent(filter)}`);
const irregular = (length: number): string =>
  times(length / 16, (at) => (32_768 + ((at * 7919) % 32_768)).toString(2)).join("");

/** Each runs in an empty namespace. Sizes rise, so that one is close to any limit that refuses the next. */
export const scenarios: Readonly<Record<string, () => readonly Write[]>> = {
  "dense rules": () => [
    ...useRules(
      `service={${names(5400)
        .map((name) => `${name}={policy="read"}`)
        .join(" ")}}`,
    ),
    [`POST acl/explain?token=${secret}`, times(4, () => ({ Right: "key:write", Name: "a" }))],
  ],
  "JSON rules": () =>
    useRules(
      JSON.stringify({ key: Object.fromEntries(names(4900).map((name) => [name, { policy: "read" }])) }),
    ),
  "namespace blocks": () => useRules('namespace "team"{}'.repeat(7000)),
  "ignored rules": () => useRules(`x=[${"1,".repeat(64_000)}]`),
  identities: () =>
    [15_000, 500].flatMap((count) =>
      useToken({ ServiceIdentities: names(count).map((ServiceName) => ({ ServiceName })) }),
    ),
  "tree deletion": () => [
    ...setKeys(quota.Keys, 10),
    ["PUT txn", times(128, () => ({ KV: { Verb: "get-tree", Key: "a/" } }))],
    ["DELETE kv/?recurse"],
    ...get("kv/?deleted", "activity"),
    ["PUT kv-history/purge?key=a/&recurse"],
  ],
  "patterns on long texts": () =>
    [512, 4096, 8192].flatMap((length) => [
      register({
        Service: { Service: "a" },
        Check: { CheckID: "c", ServiceID: "a", Output: irregular(length) },
      }),
      ...filtered('Output matches "1.{30}[!?]"'),
      ...filtered('Output matches "(.?){1000}[!?]"'),
      ...filtered(times(100, (at) => `Output matches "1.{20}[!?]${at}"`).join(" or ")),
    ]),
  tags: () => [
    ...[220, 3900].flatMap((count) =>
      names(8).map((ID) =>
        register({
          Service: { ID, Service: "a", Tags: names(count) },
          Checks: names(20).map((name) => ({ CheckID: ID + name, ServiceID: ID })),
        }),
      ),
    ),
    ...catalogReads,
  ],
  checks: () => [
    ...[256, 1000, 12_000].map((count) =>
      register({
        Service: { Service: "a" },
        Checks: names(count).map((CheckID) => ({ CheckID, ServiceID: "a", Status: "passing" })),
      }),
    ),
    ["PUT session/create", { Node: "n1", NodeChecks: [], ServiceChecks: names(256).map((ID) => ({ ID })) }],
    ["PUT catalog/deregister", { Node: "n1", ServiceID: "a" }],
    ...[256, 1000, 12_000].map((count): Write => [
      "PUT agent/service/register",
      { Name: "a", Checks: times(count, () => ({ TTL: "1h" })) },
    ]),
    ["PUT agent/service/deregister/a"],
  ],
  upstreams: () => [
    register({ Service: { Service: "a" } }),
    ...[250, 1000, 9000].map((count) =>
      register({
        Service: {
          Service: "p",
          Kind: "connect-proxy",
          Port: 1,
          Proxy: {
            DestinationServiceName: "a",
            Upstreams: names(count).map((DestinationName, at) => ({
              DestinationName,
              LocalBindPort: at + 1,
            })),
          },
        },
      }),
    ),
    ...catalogReads,
    ...get("health/connect/a?merge-central-config"),
  ],
  transactions: () => [
    [
      "PUT txn",
      [
        {
          Service: {
            Verb: "set",
            Node: "n1",
            Service: { Service: "p", Proxy: { Upstreams: times(16_000, () => ({})) } },
          },
        },
      ],
    ],
  ],
  "long texts": () => {
    const text = "x".repeat(8192);
    return [
      ...names(50).map((ID) =>
        register({
          Service: { ID, Service: "a", Tags: names(220) },
          Checks: names(10).map((name) => ({
            CheckID: ID + name,
            ServiceID: ID,
            Output: text,
            Notes: text.slice(0, 3500),
          })),
        }),
      ),
      ...catalogReads,
      ...get("health/node/n1"),
    ];
  },
  intentions: () => [
    ...["a", ...names(8)].map((name) =>
      entry("service-intentions", name, { Sources: names(900).map((Name) => ({ Name, Action: "allow" })) }),
    ),
    ["PUT connect/intentions/exact?source=x&destination=a", { Action: "deny" }],
    ...get(
      "connect/intentions",
      "config/service-intentions",
      "connect/intentions/check?source=s1&destination=a",
      ...["source", "destination"].map(
        (side) => `connect/intentions/match?by=${side}${"&name=s1".repeat(200)}`,
      ),
      `connect/intentions/match?by=destination${"&name=a".repeat(16)}`,
    ),
  ],
  routes: () => [
    ...[256, 1300, 9000].map((count) =>
      entry("service-router", "a", { Routes: names(count).map((Service) => ({ Destination: { Service } })) }),
    ),
    ...chainReads,
  ],
  "route patterns": () =>
    [4, 18, 90].map((count) =>
      entry("service-router", "a", {
        Routes: times(count, (at) => ({ Match: { HTTP: { PathRegex: `${at}[a-z]{1000}` } } })),
      }),
    ),
  subsets: () =>
    [1, 30, 300].map((count) =>
      entry("service-resolver", "a", {
        Subsets: Object.fromEntries(
          names(count).map((name) => [name, { Filter: `Service.ID matches "${name}.{1000}.{1000}"` }]),
        ),
      }),
    ),
  "nested splitters": () => [
    ...times(14, (at) => 14 - at).flatMap((level) =>
      ["x", "y"].map((side) =>
        entry("service-splitter", side + level, {
          Splits: ["x", "y"].map((next) => ({ Weight: 50, Service: next + (level + 1) })),
        }),
      ),
    ),
    ...get("discovery-chain/x1"),
  ],
  "shared targets": () => [
    ...names(50).map((name) =>
      entry("service-router", `r${name}`, { Routes: [{ Destination: { Service: "a" } }] }),
    ),
    ...[18, 250, 1000].map((count) =>
      entry("service-resolver", "a", {
        Failover: { "*": { Targets: names(count).map((Service) => ({ Service })) } },
      }),
    ),
  ],
  "binding rules": () => [
    ["PUT acl/auth-method", { ...jwtMethod, Config: { ...jwtMethod.Config, ClaimMappings: { a: "a" } } }],
    ...[2, 300].map((count): Write => [
      "PUT acl/binding-rule",
      {
        AuthMethod: "a",
        BindType: "service",
        BindName: "a",
        Selector: times(count, (at) => `value.a matches "${at}.{1000}.{1000}"`).join(" or "),
      },
    ]),
    ["PUT acl/binding-rule", { AuthMethod: "a", BindType: "service", BindName: "${value.a}".repeat(50_000) }],
  ],
  "auth methods": () =>
    [60, 2500].flatMap((count): Write[] => [
      [
        "PUT acl/auth-method",
        {
          ...jwtMethod,
          Name: `m${count}`,
          Config: { JWTValidationPubKeys: times(count, () => jwtMethod.Config.JWTValidationPubKeys[0]) },
        },
      ],
      [
        "POST acl/login?ns=team",
        { AuthMethod: `m${count}`, BearerToken: `${btoa('{"alg":"ES256"}')}.e30.${"Q".repeat(86)}` },
      ],
    ]),
};
