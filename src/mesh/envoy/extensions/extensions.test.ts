import { expect, test } from "bun:test";
import type { EnvoyExtension } from "../../../wire/definitions/proxy.ts";
import type { JsonObject } from "../../../wire/schema/codec.ts";
import { resourcesOf } from "../testing/resources.ts";
import { goldenTest } from "../testing/golden.ts";
import { entry, protocol, serviceUpstream, sidecarProxy, sidecarState } from "../testing/states.ts";

function builtin(name: string, Arguments: JsonObject, changes: Partial<EnvoyExtension> = {}): EnvoyExtension {
  const rest = { Required: false, ConsulVersion: "", EnvoyVersion: "" };
  return { Name: `builtin/${name}`, Arguments, ...rest, ...changes };
}

const script = "function envoy_on_request(handle) end";
const upstreams = [
  serviceUpstream("auth", 9191, { entries: [protocol("auth", "http")] }),
  serviceUpstream("db", 9192),
];

function withExtensions(
  EnvoyExtensions: readonly EnvoyExtension[],
  Protocol = "http",
): ReturnType<typeof sidecarState> {
  return sidecarState({
    upstreams,
    proxy: sidecarProxy({ EnvoyExtensions, Config: { protocol: Protocol } }),
  });
}

goldenTest("extensions-http", () =>
  withExtensions([
    builtin("lua", { Script: script, Listener: "inbound" }),
    builtin("lua", { Script: script, Listener: "outbound" }, { EnvoyVersion: "< 1.0" }),
    builtin(
      "ext-authz",
      {
        Config: {
          HttpService: {
            Target: { Service: { Name: "auth" }, Timeout: "1500ms" },
            PathPrefix: "/judge",
            AuthorizationRequest: { AllowedHeaders: [{ Prefix: "x-", IgnoreCase: true }] },
            AuthorizationResponse: { AllowedUpstreamHeaders: [{ Exact: "x-user" }] },
          },
          StatusOnError: 503,
          WithRequestBody: { MaxRequestBytes: 1024, AllowPartialMessage: true },
        },
      },
      { Required: true },
    ),
    builtin("wasm", {
      Protocol: "http",
      ListenerType: "inbound",
      PluginConfig: {
        Name: "guard",
        Configuration: "strict",
        VmConfig: {
          Code: {
            Remote: {
              HttpURI: { Service: { Name: "auth" }, URI: "https://auth/guard.wasm" },
              SHA256: "ab".repeat(32),
            },
          },
        },
      },
    }),
  ]),
);

goldenTest("extensions-tcp", () =>
  withExtensions(
    [
      builtin("ext-authz", { Config: { GrpcService: { Target: { URI: "localhost:9000" } } } }),
      builtin("property-override", {
        Patches: [
          {
            ResourceFilter: {
              ResourceType: "cluster",
              TrafficDirection: "outbound",
              Services: [{ Name: "db" }],
            },
            Op: "add",
            Path: "/outlier_detection/max_ejection_time/seconds",
            Value: 120,
          },
          {
            ResourceFilter: { ResourceType: "cluster", TrafficDirection: "outbound" },
            Op: "add",
            Path: "/upstream_connection_options/tcp_keepalive",
            Value: { keepalive_probes: 3 },
          },
          {
            ResourceFilter: { ResourceType: "listener", TrafficDirection: "inbound" },
            Op: "add",
            Path: "/per_connection_buffer_limit_bytes",
            Value: 4096,
          },
          {
            ResourceFilter: { ResourceType: "cluster", TrafficDirection: "outbound" },
            Op: "remove",
            Path: "/alt_stat_name",
          },
        ],
      }),
    ],
    "tcp",
  ),
);

goldenTest("extensions-lambda", () => {
  const ARN = "arn:aws:lambda:eu-central-1:123456789012:function:thumbnail";
  const EnvoyExtensions = [{ Name: "builtin/aws/lambda", Arguments: { ARN, PayloadPassthrough: true } }];
  const entries = [entry("service-defaults", { Name: "thumbnail", Protocol: "http", EnvoyExtensions })];
  return sidecarState({ upstreams: [serviceUpstream("thumbnail", 9191, { entries })] });
});

test("an unknown path skips only its extension, unless that is required", () => {
  const filter = { ResourceType: "cluster", TrafficDirection: "outbound" };
  const Patches = [{ ResourceFilter: filter, Op: "add", Path: "/no_such_member", Value: 1 }];
  const output: string[] = [];
  const known = { warn: (problem: string) => output.push(problem), findProblem: () => "unknown member" };
  const found = resourcesOf(withExtensions([builtin("property-override", { Patches })]), known);
  expect(found).toEqual(resourcesOf(withExtensions([])));
  expect(output).toEqual(["extension builtin/property-override is ignored: /no_such_member: unknown member"]);
  const required = withExtensions([builtin("property-override", { Patches }, { Required: true })]);
  expect(() => resourcesOf(required, known)).toThrow("is required, but cannot be applied");
});

goldenTest("extensions-outbound", () =>
  withExtensions([
    builtin("ext-authz", {
      ListenerType: "outbound",
      Config: { GrpcService: { Target: { URI: "127.0.0.1:9000" } } },
    }),
    builtin("ext-authz", { Config: { GrpcService: { Target: { URI: "127.0.0.1:9001" } } } }),
    builtin("otel-access-logging", {
      ListenerType: "outbound",
      Config: {
        GrpcService: { Target: { Service: { Name: "auth" } }, Authority: "collector" },
        BufferFlushInterval: "2s",
        FilterStateObjectsToLog: ["a"],
        RetryPolicy: { NumRetries: 3 },
        Body: { path: "%REQ(:PATH)%" },
        ResourceAttributes: { zone: 1, tags: ["a", "b"] },
      },
    }),
  ]),
);
