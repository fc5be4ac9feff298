import { expect, test } from "bun:test";
import type { JsonObject } from "../../../schema/codec.ts";
import { ServiceDefaults } from "../defaults.ts";
import { entryFromJson } from "../from-json.ts";
import { entryProblem, isEquivalentEntry, normalizeEntry } from "./entry-rules.ts";

const problemOf = (entry: JsonObject): string | undefined =>
  entryProblem(normalizeEntry(entryFromJson(entry)));
const defaults = (members: JsonObject): JsonObject => ({ Kind: "service-defaults", Name: "web", ...members });
const limits = (InstanceLevel: JsonObject): JsonObject => defaults({ RateLimits: { InstanceLevel } });
const extension = (name: string, Arguments: JsonObject): JsonObject =>
  defaults({ EnvoyExtensions: [{ Name: `builtin/${name}`, Arguments }] });
const header = (match: JsonObject): JsonObject => ({
  Kind: "service-intentions",
  Name: "db",
  Sources: [{ Name: "web", Permissions: [{ Action: "allow", HTTP: { Header: [{ Name: "x", ...match }] } }] }],
});
const gateway = (members: JsonObject): JsonObject => ({
  Kind: "terminating-gateway",
  Name: "out",
  ...members,
});
const GrpcService = { Target: { URI: "127.0.0.1:4317" } };

test.each<[JsonObject, string]>([
  [limits({ RequestsMaxBurst: 5 }), "must be greater than 0 if RequestsMaxBurst is set"],
  [limits({ RequestsPerSecond: -1 }), "RequestsPerSecond must be between 0 and 4294967295"],
  [limits({ Routes: [{ RequestsPerSecond: 1 }] }), "Routes[0] must contain one of PathExact"],
  [limits({ Routes: [{ PathPrefix: "/" }] }), "Routes[0].RequestsPerSecond must be greater than 0"],
  [limits({ Routes: [{ PathRegex: "(", RequestsPerSecond: 1 }] }), "Routes[0].PathRegex is invalid"],
  [defaults({ MaxRequestHeadersKB: 8_193 }), "MaxRequestHeadersKB must be between 0 and 8192"],
  [
    defaults({
      UpstreamConfig: { Defaults: { PassiveHealthCheck: { EnforcingConsecutiveGatewayFailure: 101 } } },
    }),
    "enforcing_consecutive_gateway_failure must be a percentage",
  ],
  [extension("otel-access-logging", {}), "Config.GrpcService must be set"],
  [extension("otel-access-logging", { Config: { GrpcService, BufferFlushInterval: "x" } }), "as a duration"],
  [
    extension("ext-authz", { ListenerType: "both", Config: { GrpcService } }),
    'unsupported ListenerType "both"',
  ],
  [extension("ext-proc", {}), "Consul Enterprise feature"],
  [header({ Exact: "a", Contains: "a" }), "should only contain one of Contains, Present"],
  [header({ Regex: "a", IgnoreCase: true }), "when using IgnoreCase"],
  [gateway({ CredentialInjection: { UDSPath: "/a" } }), "Consul Enterprise features"],
  [gateway({ Services: [{ Name: "a", Credential: { Mode: "a" } }] }), "Consul Enterprise features"],
  [{ Kind: "mesh", TLS: { Incoming: { ECDHCurves: ["P-1"] } } }, 'no matching ECDH curve found for "P-1"'],
  [
    { Kind: "mesh", HTTP: { Incoming: { RequestNormalization: { HeadersWithUnderscoresAction: "DROP" } } } },
    "no matching HeadersWithUnderscoresAction found for DROP",
  ],
])("%j is rejected", (entry, problem) => {
  expect(problemOf(entry)).toContain(problem);
});

test.each<[JsonObject]>([
  [
    defaults({
      RateLimits: { InstanceLevel: { RequestsPerSecond: 0, Routes: null } },
      MaxRequestHeadersKB: 0,
    }),
  ],
  [gateway({ CredentialInjection: {}, Services: [{ Name: "a", Credential: null }] })],
  [extension("otel-access-logging", { Config: { GrpcService, BufferFlushInterval: 1_000_000_000 } })],
])("%j is accepted", (entry) => {
  expect(problemOf(entry)).toBeUndefined();
});

test("proxy defaults from an older Consul equal the configured ones, unless a value differs", () => {
  const Config = { protocol: "http", local_connect_timeout_ms: 1_000 };
  const configured = normalizeEntry(entryFromJson({ Kind: "proxy-defaults", Name: "global", Config }));
  const stored = (timeout: bigint) =>
    ({
      ...configured,
      Protocol: "",
      Config: { ...Config, local_connect_timeout_ms: timeout },
    }) as typeof configured;

  expect([1_000n, 2_000n].map((ms) => isEquivalentEntry(stored(ms), configured))).toEqual([true, false]);
});

test("a duplicate address is found in one pass", () => {
  let reads = 0;
  const Addresses = new Proxy([...Array.from({ length: 300 }, (_, at) => `h${at}`), "h7"], {
    get: (list, key): unknown => {
      reads += 1;
      return Reflect.get(list, key);
    },
  });
  const entry = ServiceDefaults.make({
    Kind: "service-defaults",
    Name: "web",
    Destination: { Addresses, Port: 1 },
  });
  expect(entryProblem(entry)).toContain("Duplicate address 'h7'");
  expect(reads).toBeLessThan(10 * 300);
});
