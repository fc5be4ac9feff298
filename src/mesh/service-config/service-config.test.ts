import { expect, test } from "bun:test";
import { NodeService } from "../../wire/definitions/service.ts";
import type { JsonObject } from "../../wire/schema/codec.ts";
import { entryFromJson } from "../../wire/structs/config/from-json.ts";
import { entriesIn } from "../chain/entries.ts";
import { mergeServiceConfig, queryFor } from "./merge.ts";
import { resolveServiceConfig } from "./resolve.ts";

/** Returns a registration's proxy config after merging these entries. */
function merged(registration: JsonObject, ...entries: readonly JsonObject[]): JsonObject {
  const service = NodeService.fromJson(registration, "");
  const find = entriesIn(entries.map(entryFromJson));
  const result = mergeServiceConfig(service, resolveServiceConfig(find, queryFor(service)));
  return (JSON.parse(NodeService.json(result)) as { readonly Proxy: JsonObject }).Proxy;
}

const sidecar = (Proxy: JsonObject): JsonObject => ({
  Kind: "connect-proxy",
  Service: "web-proxy",
  Proxy: { DestinationServiceName: "web", ...Proxy },
});

const global = {
  Kind: "proxy-defaults",
  Name: "global",
  Config: { protocol: "http", nested: { a: 1, b: 2 } },
  MeshGateway: { Mode: "remote" },
} as const;

const web = {
  Kind: "service-defaults",
  Name: "web",
  Protocol: "grpc",
  MaxInboundConnections: 5,
  UpstreamConfig: {
    Defaults: { ConnectTimeoutMs: 99, Limits: { MaxConnections: 3, MaxPendingRequests: 0 } },
    Overrides: [{ Name: "api", Protocol: "http2", MeshGateway: { Mode: "none" } }],
  },
} as const;

test("a proxy's own settings override defaults at any depth", () => {
  const proxy = merged(sidecar({ Config: { nested: { a: 9 }, protocol: "" } }), global);
  expect(proxy).toMatchObject({
    Config: { nested: { a: 9, b: 2 }, protocol: "http" },
    MeshGateway: { Mode: "remote" },
  });
});

test("an upstream gets the upstream defaults, then its overrides, then its own settings", () => {
  const Upstreams = [
    { DestinationName: "api", Config: { connect_timeout_ms: 7 } },
    { DestinationName: "db" },
    { DestinationName: "find", DestinationType: "prepared_query" },
  ];
  const limits = { MaxConnections: 3, MaxPendingRequests: 0 };
  expect(merged(sidecar({ Upstreams }), global, web)["Upstreams"]).toMatchObject([
    { MeshGateway: { Mode: "none" }, Config: { protocol: "http2", connect_timeout_ms: 7, limits } },
    { MeshGateway: { Mode: "remote" }, Config: { protocol: "http", connect_timeout_ms: 99, limits } },
    { DestinationName: "find", MeshGateway: {} },
  ]);
});

test("an upstream uses its own service's protocol unless the caller's defaults override it", () => {
  const db = { Kind: "service-defaults", Name: "db", Protocol: "tcp" };
  const Upstreams = [{ DestinationName: "db" }, { DestinationName: "api" }];
  const api = { ...db, Name: "api" };
  const found = merged(sidecar({ Upstreams }), global, web, db, api)["Upstreams"];
  expect(found).toMatchObject([{ Config: { protocol: "tcp" } }, { Config: { protocol: "http2" } }]);
});

test("a peered upstream does not inherit the default protocol", () => {
  const Upstreams = [{ DestinationName: "api", DestinationPeer: "east", Config: { a: 1 } }];
  const [upstream] = merged(sidecar({ Upstreams }), global)["Upstreams"] as readonly [JsonObject];
  expect(upstream["Config"]).toEqual({ a: 1 });
});

test("a transparent proxy gets upstreams that only the defaults list", () => {
  const found = merged(sidecar({ Mode: "transparent" }), global, web)["Upstreams"];
  expect(found).toMatchObject([
    { DestinationName: "*", CentrallyConfigured: true, Config: { connect_timeout_ms: 99 } },
    { DestinationName: "api", CentrallyConfigured: true, Config: { protocol: "http2" } },
  ]);
  expect(merged(sidecar({}), global, web)["Upstreams"]).toBeUndefined();
});

test("gateways use the service-defaults of their own name", () => {
  const gateway = { Kind: "mesh-gateway", Service: "gw" };
  const local = { Kind: "service-defaults", Name: "gw", LocalConnectTimeoutMs: 6 };
  expect(merged(gateway, global, local)["Config"]).toMatchObject({ local_connect_timeout_ms: 6 });
});

test("upstreams that would repeat too much of the central settings are refused", () => {
  const EnvoyClusterJSON = "a".repeat(1024 * 1024 - 100);
  const copies = (length: number): JsonObject =>
    sidecar({
      Upstreams: Array.from({ length }, (_, at) => ({ DestinationName: "db", Datacenter: `d${at}` })),
    });
  const overriding = { ...web, UpstreamConfig: { Overrides: [{ Name: "db", EnvoyClusterJSON }] } };
  expect(merged(copies(16), overriding)["Upstreams"]).toHaveLength(16);
  expect(() => merged(copies(17), overriding)).toThrow("the central settings of a proxy's upstreams");

  const Overrides = Array.from({ length: 16 }, (_, at) => ({ Name: `s${at}` }));
  const implied = { ...web, UpstreamConfig: { Defaults: { EnvoyClusterJSON }, Overrides } };
  expect(() => merged(sidecar({ Mode: "transparent" }), implied)).toThrow("Size limit exceeded");
});
