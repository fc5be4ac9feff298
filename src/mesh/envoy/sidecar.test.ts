import { expect, test } from "bun:test";
import { goldenTest } from "./testing/golden.ts";
import {
  check,
  entry,
  instance,
  intention,
  peerBundle,
  protocol,
  serviceUpstream,
  sidecarProxy,
  sidecarState,
} from "./testing/states.ts";
import { callersSecret, rootsSecret } from "./tls.ts";

goldenTest("sidecar-tcp", () =>
  sidecarState({ intentions: [intention("api", "allow")], upstreams: [serviceUpstream("db", 9191)] }),
);

goldenTest("sidecar-http", () =>
  sidecarState({
    proxy: sidecarProxy({
      Config: { protocol: "http", local_request_timeout_ms: 2500, max_inbound_connections: "100" },
    }),
    intentions: [
      intention("api", [
        { Action: "deny", HTTP: { PathPrefix: "/admin" } },
        { Action: "allow", HTTP: { PathPrefix: "/", Methods: ["GET", "HEAD"] } },
        { Action: "allow", HTTP: { PathExact: "/orders", Header: [{ Name: "x-role", Exact: "buyer" }] } },
      ]),
      intention("spy", "deny"),
      intention("*", "allow"),
    ],
    upstreams: [serviceUpstream("grpc-api", 9192, { entries: [protocol("grpc-api", "grpc")] })],
  }),
);

const versions = entry("service-resolver", {
  Name: "shop",
  DefaultSubset: "v1",
  Subsets: {
    v1: { Filter: "Service.Meta.version == 1" },
    v2: { Filter: "Service.Meta.version == 2", OnlyPassing: true },
  },
  ConnectTimeout: "2s",
  RequestTimeout: "30s",
});

goldenTest("sidecar-routes", () =>
  sidecarState({
    upstreams: [
      serviceUpstream("shop", 9191, {
        entries: [
          protocol("shop", "http"),
          protocol("cart", "http"),
          versions,
          entry("service-splitter", {
            Name: "shop",
            Splits: [
              { Weight: 66.67, ServiceSubset: "v1" },
              { Weight: 33.33, ServiceSubset: "v2", RequestHeaders: { Set: { "x-canary": "yes" } } },
            ],
          }),
          entry("service-router", {
            Name: "shop",
            Routes: [
              {
                Match: {
                  HTTP: {
                    PathPrefix: "/cart/",
                    Methods: ["GET", "POST"],
                    Header: [{ Name: "x-debug", Present: true, Invert: true }],
                    QueryParam: [{ Name: "lang", Regex: "de|en" }],
                  },
                },
                Destination: {
                  Service: "cart",
                  PrefixRewrite: "/",
                  RequestTimeout: "1500ms",
                  NumRetries: 3,
                  RetryOnConnectFailure: true,
                  RetryOnStatusCodes: [503, 504],
                  ResponseHeaders: { Add: { "x-by": "cart" }, Remove: ["server"] },
                },
              },
            ],
          }),
        ],
      }),
    ],
  }),
);

goldenTest("sidecar-failover", () => {
  const upstream = serviceUpstream("db", 9191, {
    MeshGateway: { Mode: "local" },
    Config: {
      limits: { max_connections: 10, max_pending_requests: 20, max_concurrent_requests: 30 },
      passive_health_check: { interval: "10s", max_failures: 5, enforcing_consecutive_5xx: 100 },
      balance_outbound_connections: "exact_balance",
    },
    entries: [
      entry("proxy-defaults", { Name: "global", MeshGateway: { Mode: "local" } }),
      entry("service-resolver", {
        Name: "db",
        Failover: { "*": { Service: "db-backup", Datacenters: ["dc2"] } },
        LoadBalancer: { Policy: "least_request", LeastRequestConfig: { ChoiceCount: 3 } },
      }),
    ],
  });
  return sidecarState({
    upstreams: [
      { ...upstream, gateways: new Map([["dc1", [instance("gateway", { address: "10.0.0.7" })]]]) },
    ],
  });
});

goldenTest("sidecar-query", () => {
  const query = {
    DestinationType: "prepared_query",
    LocalBindSocketPath: "/run/geo.sock",
    LocalBindSocketMode: "0660",
  };
  const instances = [
    instance("geo"),
    instance("geo", { address: "10.1.0.1", datacenter: "dc2", status: "warning" }),
  ];
  return sidecarState({
    upstreams: [
      { ...serviceUpstream("geo", 0, query), chain: undefined, instances: new Map([["", instances]]) },
    ],
  });
});

goldenTest("sidecar-tokens", () =>
  sidecarState({
    proxy: sidecarProxy({ Config: { protocol: "http2" } }),
    jwtProviders: [
      entry("jwt-provider", {
        Name: "okta",
        Issuer: "https://okta.example.com",
        Audiences: ["shop"],
        Locations: [
          { Header: { Name: "authorization", ValuePrefix: "Bearer ", Forward: true } },
          { Cookie: { Name: "jwt" } },
        ],
        Forwarding: { HeaderName: "x-token" },
        JSONWebKeySet: {
          Remote: {
            URI: "https://okta.example.com/keys",
            RequestTimeoutMs: 1500,
            FetchAsynchronously: true,
            CacheDuration: "5m",
          },
        },
      }),
      entry("jwt-provider", {
        Name: "own",
        Issuer: "own",
        JSONWebKeySet: {
          Local: { JWKS: btoa('{"keys":[{"kty":"oct","alg":"HS256","kid":"1","k":"c2VjcmV0"}]}') },
        },
      }),
    ],
    intentions: [
      intention("api", [
        {
          Action: "allow",
          HTTP: { PathPrefix: "/admin" },
          JWT: { Providers: [{ Name: "okta", VerifyClaims: [{ Path: ["roles"], Value: "admin" }] }] },
        },
        { Action: "allow", HTTP: { PathPrefix: "/" } },
      ]),
      intention("cart", "allow", {
        JWT: { Providers: [{ Name: "okta" }, { Name: "own" }, { Name: "gone" }] },
      }),
    ],
  }),
);

goldenTest("sidecar-exposed", () =>
  sidecarState({
    proxy: sidecarProxy({
      Config: { protocol: "grpc", bind_address: "10.0.0.9", bind_port: 21500 },
      AccessLogs: {
        Enabled: true,
        DisableListenerLogs: false,
        Type: "file",
        Path: "/dev/null",
        JSONFormat: "",
        TextFormat: "%START_TIME%",
      },
      Expose: {
        Checks: true,
        Paths: [
          {
            Path: "/metrics",
            ListenerPort: 21501,
            LocalPathPort: 9102,
            Protocol: "",
            ParsedFromCheck: false,
          },
        ],
      },
    }),
    exposedChecks: [
      check({
        CheckID: "http",
        HTTP: "http://127.0.0.1:8080/health?full",
        ProxyHTTP: "http://127.0.0.1:21502/health?full",
      }),
      check({ CheckID: "grpc", GRPC: "127.0.0.1:8080/shop", ProxyGRPC: "127.0.0.1:21503/shop" }),
    ],
    mesh: entry("mesh", {
      TLS: {
        Incoming: { TLSMinVersion: "TLSv1_2", CipherSuites: ["TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384"] },
      },
    }),
  }),
);

const fromPeers = [
  { ...intention("web", "deny"), SourcePeer: "east" },
  { ...intention("*", "allow"), SourcePeer: "east" },
  { ...intention("*", "allow"), SourcePeer: "gone" },
];

goldenTest("sidecar-exported-tcp", () =>
  sidecarState({ intentions: fromPeers, inboundPeers: [peerBundle("east"), peerBundle("west")] }),
);

goldenTest("sidecar-exported-grpc", () =>
  sidecarState({
    proxy: sidecarProxy({ Config: { protocol: "grpc" } }),
    intentions: [
      ...fromPeers,
      { ...intention("api", [{ Action: "allow", HTTP: { PathPrefix: "/shop" } }]), SourcePeer: "west" },
    ],
    inboundPeers: [peerBundle("east"), peerBundle("west")],
  }),
);

/** A user-supplied listener. */
const ownListener = {
  name: "own",
  address: { socket_address: { address: "127.0.0.1", port_value: 21500 } },
  filter_chains: [
    {
      filters: [
        {
          name: "envoy.filters.network.http_connection_manager",
          typed_config: {
            "@type":
              "type.googleapis.com/envoy.extensions.filters.network.http_connection_manager.v3.HttpConnectionManager",
            stat_prefix: "own",
            route_config: {
              virtual_hosts: [
                {
                  name: "own",
                  domains: ["*"],
                  routes: [{ match: { prefix: "/" }, route: { cluster: "local_app" } }],
                },
              ],
            },
            http_filters: [
              {
                name: "envoy.filters.http.router",
                typed_config: {
                  "@type": "type.googleapis.com/envoy.extensions.filters.http.router.v3.Router",
                },
              },
            ],
          },
        },
      ],
    },
  ],
};

goldenTest("sidecar-exported-own-listener", () =>
  sidecarState({
    proxy: sidecarProxy({
      Config: { protocol: "http", envoy_public_listener_json: JSON.stringify(ownListener) },
    }),
    intentions: fromPeers,
    inboundPeers: [peerBundle("east")],
  }),
);

test("a proxy trusts the old root beside the active one", () => {
  const { roots } = sidecarState();
  for (const secret of [
    rootsSecret(roots),
    callersSecret("callers", { roots, peers: [peerBundle("east")] }),
  ]) {
    expect(JSON.stringify(secret)).toContain(JSON.stringify("OLD ROOT\nROOT\n"));
  }
});
