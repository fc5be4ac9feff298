/** Compares the validation of config entries with real Envoys: a write is rejected if and only if they refuse it. */
import { expect, test } from "bun:test";
import { spawnSync } from "node:child_process";
import { generateKeyPairSync } from "node:crypto";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { envoyProblem, listenerProblem } from "../../src/mesh/envoy-rules/entry.ts";
import { loadBalancerFields, outlierDetectionFields } from "../../src/mesh/envoy/clusters/cluster-parts.ts";
import { plainCommands } from "../../src/mesh/envoy-rules/format-string.ts";
import { extension, typed, type Message } from "../../src/mesh/envoy/proto.ts";
import { hashPolicyFields, headerModifierFields } from "../../src/mesh/envoy/routes.ts";
import type { JsonObject } from "../../src/wire/schema/codec.ts";
import { LoadBalancer } from "../../src/wire/structs/config/chain.ts";
import { PassiveHealthCheck } from "../../src/wire/structs/config/defaults.ts";
import { HTTPRoute } from "../../src/wire/structs/config/gateway-routes.ts";
import { entryFromJson } from "../../src/wire/structs/config/from-json.ts";
import { freePortRun } from "../../tools/harness/free-ports.ts";
import { haveEnvoy } from "../../tools/harness/envoy.ts";
import { Daemon, eventually } from "../../tools/harness/programs.ts";

const program = haveEnvoy();

/** A setting as config entries, and as the fields of Envoy's connection manager or cluster. */
interface Sample {
  readonly name: string;
  readonly entries: readonly JsonObject[];
  readonly manager?: Message;
  readonly cluster?: Message;
}

const withRoute = (route: Message): Message => ({
  routeConfig: {
    virtualHosts: [
      {
        name: "all",
        domains: ["*"],
        routes: [{ match: { prefix: "/" }, directResponse: { status: 200 }, ...route }],
      },
    ],
  },
});

function header(key: string, value: string): Sample {
  const changes = { Set: { [key]: value } };
  const Services = [{ Name: "web", ResponseHeaders: changes }];
  return {
    name: `${key}: ${value.slice(0, 40)}`,
    entries: [
      { Kind: "http-route", Rules: [{ Filters: { Headers: [changes] } }] },
      {
        Kind: "http-route",
        Rules: [{ Services: [{ Name: "web", ResponseFilters: { Headers: [changes] } }] }],
      },
      { Kind: "service-router", Routes: [{ Destination: { RequestHeaders: changes } }] },
      { Kind: "service-splitter", Splits: [{ RequestHeaders: changes }] },
      { Kind: "ingress-gateway", Listeners: [{ Services }] },
    ],
    manager: withRoute({ requestHeadersToAdd: [{ header: { key, value } }] }),
  };
}

const removal = (name: string): Sample => ({
  name: `remove ${name}`,
  entries: [{ Kind: "http-route", Rules: [{ Filters: { Headers: [{ Remove: [name] }] } }] }],
  manager: withRoute({ requestHeadersToRemove: [name] }),
});

const pattern = (regex: string): Sample => ({
  name: regex,
  entries: [
    { Kind: "http-route", Rules: [{ Matches: [{ Path: { Match: "regex", Value: regex } }] }] },
    { Kind: "http-route", Rules: [{ Matches: [{ Query: [{ Name: "q", Match: "regex", Value: regex }] }] }] },
    { Kind: "service-router", Routes: [{ Match: { HTTP: { Header: [{ Name: "h", Regex: regex }] } } }] },
    { Kind: "service-intentions", Sources: [{ Permissions: [{ HTTP: { PathRegex: regex } }] }] },
  ],
  manager: withRoute({ match: { safeRegex: { regex } } }),
});

function keySet(name: string, keys: unknown): Sample {
  const inlineString = typeof keys === "string" ? keys : JSON.stringify({ keys });
  const type = "envoy.extensions.filters.http.jwt_authn.v3.JwtAuthentication";
  const filter = extension("jwt", type, { providers: { sso: { localJwks: { inlineString } } } });
  const router = extension("router", "envoy.extensions.filters.http.router.v3.Router");
  return {
    name,
    entries: [{ Kind: "jwt-provider", JSONWebKeySet: { Local: { JWKS: btoa(inlineString) } } }],
    manager: { ...withRoute({}), httpFilters: [filter, router] },
  };
}

const resolver = (LoadBalancer: JsonObject): readonly JsonObject[] => [
  { Kind: "service-resolver", LoadBalancer },
];

/** Envoy must load what proxies get for any stored setting. */
function withStored(sample: Sample, sent: Pick<Sample, "manager" | "cluster">): readonly Sample[] {
  return [sample, { name: `${sample.name}, as sent`, entries: [{ Kind: "service-resolver" }], ...sent }];
}

function balancing(balancer: JsonObject, cluster: Message): readonly Sample[] {
  const sample = { name: JSON.stringify(balancer), entries: resolver(balancer), cluster };
  return withStored(sample, { cluster: loadBalancerFields(LoadBalancer.fromJson(balancer, "")) });
}

const ring = (RingHashConfig: JsonObject, ringHashLbConfig: Message): readonly Sample[] =>
  balancing({ Policy: "ring_hash", RingHashConfig }, { lbPolicy: "RING_HASH", ringHashLbConfig });

const choices = (LeastRequestConfig: JsonObject, leastRequestLbConfig: Message): readonly Sample[] =>
  balancing(
    { Policy: "least_request", LeastRequestConfig },
    { lbPolicy: "LEAST_REQUEST", leastRequestLbConfig },
  );

function hashing(policy: JsonObject, fields: Message): readonly Sample[] {
  const balancer = { Policy: "maglev", HashPolicies: [{ SourceIP: true }, policy] };
  const managerOf = (more: Message): Message =>
    withRoute({ directResponse: undefined, route: { clusterHeader: "c", ...more } });
  const sample = { name: JSON.stringify(policy), entries: resolver(balancer) };
  return withStored(
    { ...sample, manager: managerOf({ hashPolicy: [fields] }) },
    { manager: managerOf(hashPolicyFields(LoadBalancer.fromJson(balancer, ""))) },
  );
}

function ejection(check: JsonObject, outlierDetection: Message): Sample {
  const Limits = { PassiveHealthCheck: check };
  const Services = [{ Name: "web", Limits }];
  return {
    name: JSON.stringify(check),
    entries: [
      { Kind: "service-defaults", UpstreamConfig: { Defaults: Limits } },
      { Kind: "service-defaults", UpstreamConfig: { Overrides: Services } },
      { Kind: "ingress-gateway", Defaults: Limits },
      { Kind: "ingress-gateway", Listeners: [{ Services: [{ Name: "web", ...Limits }] }] },
      { Kind: "api-gateway", Defaults: Limits },
      { Kind: "http-route", Rules: [{ Services }] },
      { Kind: "tcp-route", Services },
    ],
    cluster: { outlierDetection },
  };
}

const cookie = { Field: "cookie", FieldValue: "c" };
const clusterSamples = [
  ...ring({}, {}),
  ...[2048, 8_388_608, 8_388_609].flatMap((size) =>
    ring({ MaximumRingSize: size }, { maximumRingSize: size }),
  ),
  ...[1, 2048, 8_388_608, 8_388_609].flatMap((size) =>
    ring({ MinimumRingSize: size }, { minimumRingSize: size }),
  ),
  ...ring({ MaximumRingSize: 512 }, { minimumRingSize: 512, maximumRingSize: 512 }),
  ...[9, 10].flatMap((max) =>
    ring({ MinimumRingSize: 10, MaximumRingSize: max }, { minimumRingSize: 10, maximumRingSize: max }),
  ),
  ...choices({}, {}),
  ...choices({ ChoiceCount: 0 }, {}),
  ...[1, 2].flatMap((count) => choices({ ChoiceCount: count }, { choiceCount: count })),
  ...hashing({}, {}),
  ...hashing({ Terminal: true }, { terminal: true }),
  ...hashing(
    { SourceIP: true, Terminal: true },
    { connectionProperties: { sourceIp: true }, terminal: true },
  ),
  ...["x-user", ":path", "a\nb"].flatMap((name) =>
    hashing({ Field: "header", FieldValue: name }, { header: { headerName: name } }),
  ),
  ...["0s", "1s", "-1s"].flatMap((ttl) =>
    hashing({ ...cookie, CookieConfig: { TTL: ttl } }, { cookie: { name: "c", ttl } }),
  ),
  ejection({ Interval: "0s", MaxFailures: 0 }, {}),
  ejection({ Interval: "-1s" }, { interval: "-1s" }),
  ...[0, 100, 101].map((share) => ejection({ MaxEjectionPercent: share }, { maxEjectionPercent: share })),
  ...["0s", "0.001s", "600s", "-1s"].flatMap((time) =>
    withStored(ejection({ BaseEjectionTime: time }, { baseEjectionTime: time }), {
      cluster: outlierDetectionFields(PassiveHealthCheck.fromJson({ BaseEjectionTime: time }, "")),
    }),
  ),
];

const ec = generateKeyPairSync("ec", { namedCurve: "P-256" }).publicKey.export({ format: "jwk" });
const okp = generateKeyPairSync("ed25519").publicKey.export({ format: "jwk" });
const rsa = generateKeyPairSync("rsa", { modulusLength: 2_048 }).publicKey.export({ format: "jwk" });
const values = [
  "100%",
  "100%%",
  "a%20b",
  "%2F%3A",
  "%REQ(x-a)%",
  "%REQ(x-a):9%%%",
  "%REQ%",
  "%req(a)%",
  "a\nb",
  "",
  "é",
];

const samples = [
  ...clusterSamples,
  ...[...values, "%DOWNSTREAM_REMOTE_ADRESS%", "%START_TIME(%s.%3f)%", "a".repeat(16_385)].map((one) =>
    header("a", one),
  ),
  header("all", [...plainCommands].map((name) => `%${name}%`).join(" ")),
  ...["Host", ":path", "", "a\rb", "X-Host"].flatMap((name) => [header(name, "x"), removal(name)]),
  ...[
    "/(?!a).*",
    "(?<=a)b",
    String.raw`(a)\1`,
    "a{1001}",
    "[",
    "a++",
    String.raw`(?i)/\pL+(?P<n>\d{2})$`,
  ].map(pattern),
  keySet("PEM", "-----BEGIN PUBLIC KEY-----"),
  keySet("a bare key", JSON.stringify(ec)),
  keySet("an incomplete key", [{ kty: "RSA", n: rsa.n }]),
  keySet("an encryption key", [{ ...rsa, alg: "RSA-OAEP-256" }]),
  keySet("an unknown type", [{ kty: "AKP" }]),
  keySet("an unknown type beside a key", [{ kty: "AKP" }, ec]),
  ...[rsa, okp, { kty: "oct", k: "c2VjcmV0" }].map((key) => keySet(`${key.kty}`, [key])),
];

const passes = (entry: JsonObject): boolean =>
  envoyProblem(entryFromJson({ Name: "n", ...entry })) === undefined;

/** One invalid cluster fails a whole update, so each that we refuse gets a run of its own. */
const isRefusedCluster = ({ cluster, entries }: Sample): boolean =>
  cluster !== undefined && !entries.some(passes);

function validates({ cluster }: Sample): boolean {
  const config = JSON.stringify({
    staticResources: { clusters: [{ name: "c", type: "STATIC", ...cluster }] },
  });
  return spawnSync(program!, ["--mode", "validate", "--config-yaml", config]).status === 0;
}

function clusterOf(sample: Sample, at: number): Message {
  const cluster = isRefusedCluster(sample) ? {} : sample.cluster;
  return typed("envoy.config.cluster.v3.Cluster", { name: String(at), type: "STATIC", ...cluster });
}

function listenerOf({ manager = withRoute({}) }: Sample, at: number): Message {
  const type = "envoy.extensions.filters.network.http_connection_manager.v3.HttpConnectionManager";
  return typed("envoy.config.listener.v3.Listener", {
    name: String(at),
    bindToPort: false,
    address: { socketAddress: { address: "127.0.0.1", portValue: at + 1 } },
    filterChains: [{ filters: [extension("http", type, { statPrefix: "test", ...manager })] }],
  });
}

test.skipIf(program === undefined)(
  "writes are rejected for the settings that Envoy refuses",
  async () => {
    const folder = mkdtempSync(join(tmpdir(), "envoy-"));
    using _ = { [Symbol.dispose]: () => rmSync(folder, { recursive: true }) };
    const [path, port] = [join(folder, "listeners.json"), await freePortRun(1)];
    writeFileSync(path, JSON.stringify({ resources: samples.map(listenerOf) }));
    const clustersPath = join(folder, "clusters.json");
    writeFileSync(clustersPath, JSON.stringify({ resources: samples.map(clusterOf) }));
    const config = JSON.stringify({
      node: { id: "test", cluster: "test" },
      admin: { address: { socketAddress: { address: "127.0.0.1", portValue: port } } },
      layeredRuntime: {
        layers: [{ name: "base", staticLayer: { "re2.max_program_size.error_level": 1_048_576 } }],
      },
      dynamicResources: {
        ldsConfig: { pathConfigSource: { path } },
        cdsConfig: { pathConfigSource: { path: clustersPath } },
      },
    });
    await using _envoy = new Daemon(program!, () => [
      "--disable-hot-restart",
      "--concurrency",
      "1",
      "--config-yaml",
      config,
    ]);
    const read = async (page: string): Promise<string> =>
      (await fetch(`http://127.0.0.1:${port}/${page}`)).text();
    await eventually(
      () => read("ready"),
      (text) => text.startsWith("LIVE"),
    );
    const namesIn = async (page: string): Promise<ReadonlySet<string | undefined>> =>
      new Set((await read(page)).split("\n").map((line) => line.split("::")[0]));
    const loaded = (await namesIn("listeners")).intersection(await namesIn("clusters"));
    expect(samples.map(({ name, entries }) => [name, ...new Set(entries.map(passes))])).toEqual(
      samples.map((one, at) => [one.name, isRefusedCluster(one) ? validates(one) : loaded.has(String(at))]),
    );
    expect(validates({ name: "a plain cluster", entries: [] })).toBe(true);
  },
  60_000,
);

test("stored header changes that Envoy refuses are left out", () => {
  const RequestHeaders = { Add: { a: "100%", b: "1" }, Set: { Host: "x" }, Remove: [":path", "c"] };
  expect(headerModifierFields({ RequestHeaders, ResponseHeaders: null })).toEqual({
    requestHeadersToAdd: [{ header: { key: "b", value: "1" } }],
    requestHeadersToRemove: ["c"],
  });
});

test.each([
  [{ MaximumRingSize: 4096 }, { maximumRingSize: 4096 }],
  [{ MinimumRingSize: 2048 }, { minimumRingSize: 2048 }],
  [{ MaximumRingSize: 512 }, { minimumRingSize: 512, maximumRingSize: 512 }],
  [{}, {}],
])("the ring %j is sent as %j", (RingHashConfig, ringHashLbConfig) => {
  const balancer = LoadBalancer.fromJson({ Policy: "ring_hash", RingHashConfig }, "");
  expect(loadBalancerFields(balancer)).toEqual({ lbPolicy: "RING_HASH", ringHashLbConfig });
});

test("a stored route with an ejection time of 0 is still served", () => {
  const Services = [{ Name: "web", Limits: { PassiveHealthCheck: { BaseEjectionTime: 0 } } }];
  const route = HTTPRoute.fromJson({ Kind: "http-route", Name: "n", Rules: [{ Services }] }, "");
  expect(envoyProblem(route)).toStartWith("Rule[0], Service[0], passive health check base_ejection_time");
  expect(listenerProblem(route)).toBeUndefined();
});
