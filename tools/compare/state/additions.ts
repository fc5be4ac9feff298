/** Starting points with the fields and values that Consul 1.16 lacks, which mutation alone rarely makes valid. */
import type { JsonObject } from "../../../src/wire/schema/codec.ts";
import { pools, type Values } from "./values.ts";

const Ports = [
  { Name: "http", Port: 80, Default: true },
  { Name: "admin", Port: 81 },
];

/** Few names, so that sessions and the checks that follow them meet. */
export const sessionNames = ["", "s1", "s2"];

/** Fields to spread into a service. */
export function addedToService(values: Values): JsonObject {
  const DestinationServiceName = values.name(pools.service);
  const Upstreams = [{ DestinationName: "a", DestinationPort: "admin", LocalBindPort: 82 }];
  return values.pick<JsonObject>([
    { Ports },
    { AI: { Role: values.pick(["mcp-server", "ai-agent", "inference-model"]) } },
    { Kind: "connect-proxy", Proxy: { DestinationServiceName, LocalServicePorts: Ports, Upstreams } },
  ]);
}

/** Fields to spread into a token or role. */
export function addedGrants(values: Values): JsonObject {
  const named = { TemplateName: "builtin/service", TemplateVariables: { Name: values.name(pools.service) } };
  return { TemplatedPolicies: [values.pick<JsonObject>([named, { TemplateName: "builtin/dns" }])] };
}

export const addedBindings: readonly JsonObject[] = [
  { BindType: "policy" },
  { BindType: "templated-policy", BindName: "builtin/node", BindVars: { Name: "a" } },
];

export function addedEntry(values: Values): JsonObject {
  const Name = values.name(pools.service);
  const RateLimits = { InstanceLevel: { RequestsPerSecond: 5 } };
  const JWT = { Providers: [{ Name: "a" }] };
  const Arguments = { Config: { GrpcService: { Target: { URI: "127.0.0.1:4317" } } } };
  const EnvoyExtensions = [{ Name: "builtin/otel-access-logging", Arguments }];
  const TLS = { Certificates: [{ Kind: "file-system-certificate", Name: values.name(pools.service) }] };
  const listener = values.pick<JsonObject>([
    { Protocol: "grpc" },
    { TLS },
    { Default: { JWT } },
    { RateLimits },
  ]);
  const Filters = values.pick<JsonObject>([{ JWT }, { RateLimits }, { RetryFilter: { NumRetries: 2 } }]);
  const Matches = [{ Headers: [{ Match: "exact", Name: "x", Value: "y", Invert: values.rng.chance(1, 2) }] }];
  const Header = [{ Name: "x", Contains: "y", IgnoreCase: true }];
  return values.pick<JsonObject>([
    { Kind: "file-system-certificate", Name, Certificate: "/cert.pem", PrivateKey: "/key.pem" },
    { Kind: "service-defaults", Name, Protocol: "http", RateLimits, MaxRequestHeadersKB: 96 },
    { Kind: "service-defaults", Name, Protocol: "http", EnvoyExtensions },
    { Kind: "proxy-defaults", Name: "global", Config: { protocol: "http" }, EnvoyExtensions },
    {
      Kind: "mesh",
      ValidateClusters: true,
      HTTP: { Incoming: { RequestNormalization: { MergeSlashes: true } } },
    },
    { Kind: "api-gateway", Name, Listeners: [{ Name: "l", Port: 80, Protocol: "http", ...listener }] },
    {
      Kind: "http-route",
      Name,
      Parents: [{ Name }],
      Rules: [{ Filters, Matches, Services: [{ Name: "a" }] }],
    },
    {
      Kind: "service-router",
      Name,
      Routes: [{ Match: { HTTP: { PathPrefix: "/", CaseInsensitive: true } } }],
    },
    {
      Kind: "service-intentions",
      Name,
      Sources: [{ Name: "a", Permissions: [{ Action: "allow", HTTP: { Header } }] }],
    },
    { Kind: "terminating-gateway", Name, Services: [{ Name: "a", DisableAutoHostRewrite: true }] },
  ]);
}
