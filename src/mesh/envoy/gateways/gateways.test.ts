import { expect, test } from "bun:test";
import { NodeService } from "../../../wire/definitions/service.ts";
import { Peering } from "../../../wire/peering/structs.ts";
import { UpstreamLimits } from "../../../wire/structs/config/defaults.ts";
import { GatewayService } from "../../../wire/structs/operator-state.ts";
import type { IngressGateway } from "../../../wire/structs/config/gateways.ts";
import type {
  ApiGatewayState,
  CommonState,
  ExportedServiceState,
  IngressGatewayState,
  LinkedServiceState,
  MeshGatewayState,
  TerminatingGatewayState,
} from "../../proxy-state.ts";
import { resourcesOf } from "../resources-of.ts";
import { goldenTest } from "../testing/golden.ts";
import {
  entry,
  instance,
  intention,
  peerBundle,
  protocol,
  serviceUpstream,
  sidecarState,
} from "../testing/states.ts";

const { leaf, roots, isAllowedByDefault, jwtProviders, mesh, datacenter, node, proxy } = sidecarState();

function common(name: string, config: CommonState["proxy"]["Config"] = null): CommonState {
  return {
    service: {
      ...NodeService.zero,
      ID: name,
      Service: name,
      Port: 8443,
      TaggedAddresses: {
        lan: { Address: "10.0.0.7", Port: 8443 },
        wan: { Address: "198.51.100.7", Port: 443 },
      },
    },
    proxy: { ...proxy, Config: config },
    roots,
    isAllowedByDefault,
    jwtProviders,
    mesh,
    datacenter,
    node,
  };
}

/** No peerings. */
const unlinked = { leaf: undefined, exports: [], imports: [], peering: undefined };

const versions = entry("service-resolver", {
  Name: "billing",
  DefaultSubset: "v1",
  ConnectTimeout: "3s",
  Subsets: {
    v1: { Filter: "Service.Meta.version == 1" },
    v2: { Filter: "Service.Meta.version == 2", OnlyPassing: true },
  },
});

function billing(version: string, address: string): ReturnType<typeof instance> {
  const made = instance("billing", { address });
  const Service = made.Service && { ...made.Service, Kind: "", Service: "billing", Meta: { version } };
  return { ...made, Service };
}

function linked(name: string, changes: Partial<LinkedServiceState> = {}): LinkedServiceState {
  return {
    link: { ...GatewayService.zero, Service: { Name: name } },
    leaf,
    intentions: [intention("web", "allow")],
    inboundPeers: [],
    settings: null,
    extensions: null,
    keepsHost: false,
    destination: null,
    resolver: undefined,
    instances: [],
    ...changes,
  };
}

goldenTest("terminating-gateway", (): TerminatingGatewayState => ({
  kind: "terminating-gateway",
  ...common("out", { envoy_gateway_remote_tcp_enable_keepalive: true }),
  services: [
    linked("billing", {
      resolver: versions,
      instances: [billing("1", "10.0.0.1"), billing("2", "10.0.0.2")],
    }),
    linked("pay", {
      link: {
        ...GatewayService.zero,
        Service: { Name: "pay" },
        CAFile: "ca.pem",
        CertFile: "cert.pem",
        KeyFile: "key.pem",
        SNI: "pay.example",
      },
      settings: {
        protocol: "http",
        max_request_headers_kb: 96,
        rate_limits: { InstanceLevel: { RequestsPerSecond: 10 } },
      },
      intentions: [intention("web", [{ Action: "allow", HTTP: { PathPrefix: "/v1/" } }])],
      instances: [instance("pay", { address: "pay.example" }), instance("pay", { address: "old.example" })],
    }),
    linked("mail", { destination: { Addresses: ["mail.example", "192.0.2.25"], Port: 25 } }),
  ],
}));

goldenTest("terminating-gateway-empty", (): TerminatingGatewayState => ({
  kind: "terminating-gateway",
  ...common("out"),
  services: [],
}));

goldenTest("mesh-gateway", (): MeshGatewayState => ({
  kind: "mesh-gateway",
  limits: UpstreamLimits.make({ MaxConnections: 5_000 }),
  ...common("between", {
    envoy_mesh_gateway_bind_tagged_addresses: true,
    envoy_gateway_no_default_bind: true,
  }),
  services: [
    { name: "billing", resolver: versions, instances: [billing("1", "10.0.0.1"), billing("2", "10.0.0.2")] },
    { name: "web", resolver: undefined, instances: [instance("web")] },
  ],
  gateways: new Map([
    ["dc1", [instance("between")]],
    ["dc3", [instance("between", { address: "gateway.dc3.example", datacenter: "dc3" })]],
    ["dc2", [instance("between", { address: "203.0.113.2", datacenter: "dc2" })]],
  ]),
  federation: { domain: "consul.", servers: [instance("consul", { address: "10.0.0.11" })] },
  ...unlinked,
}));

/** An imported service instance, which is really the peer's mesh gateway. */
function imported(name: string, address: string): ReturnType<typeof instance> {
  const { Service: service, Node: node, ...made } = instance(name, { address });
  const wan = { Address: address, Port: 443 };
  const PeerMeta = {
    SNI: [`${name}.default.default.here.external.east.consul`],
    SpiffeID: [],
    Protocol: "tcp",
  };
  return {
    ...made,
    Node: node && { ...node, PeerName: "east" },
    Service: service && {
      ...service,
      TaggedAddresses: { wan },
      Connect: { Native: false, SidecarService: null, PeerMeta },
    },
  };
}

goldenTest("mesh-gateway-linked", (): MeshGatewayState => {
  const shop = [
    protocol("shop", "http"),
    protocol("cart", "http"),
    protocol("far", "http"),
    entry("service-router", {
      Name: "shop",
      Routes: [
        { Match: { HTTP: { PathPrefix: "/cart" } }, Destination: { Service: "cart" } },
        { Match: { HTTP: { PathPrefix: "/far" } }, Destination: { Service: "far" } },
      ],
    }),
    entry("service-resolver", { Name: "far", Redirect: { Service: "cart", Datacenter: "dc2" } }),
    entry("service-resolver", { Name: "shop", Failover: { "*": { Datacenters: ["dc2"] } } }),
  ];
  const exported = (name: string, peers: readonly string[], entries = shop): ExportedServiceState => {
    const { chain, instances } = serviceUpstream(name, 0, { entries });
    if (chain === undefined) throw new Error("a service has a chain");
    return { name, peers: peers.map(peerBundle), chain, instances };
  };
  const server = instance("consul", { address: "10.0.0.11" });
  const withMeta = (Meta: NodeService["Meta"]): typeof server => ({
    ...server,
    Service: server.Service && { ...server.Service, Port: 8300, Meta },
  });
  const peering = (PeerServerName: string, ...PeerServerAddresses: readonly string[]): Peering =>
    Peering.make({ PeerServerName, PeerServerAddresses });
  return {
    kind: "mesh-gateway",
    limits: null,
    ...common("between"),
    services: [],
    gateways: new Map(),
    federation: undefined,
    leaf: { ...leaf, Kind: "mesh-gateway" },
    exports: [exported("db", ["east", "west"], []), exported("shop", ["east"])],
    imports: [[imported("mail", "203.0.113.7")], [imported("news", "gateway.east.example")]],
    peering: {
      servers: [
        withMeta({ grpc_tls_port: "8503" }),
        withMeta({ grpc_tls_port: "8503", read_replica: "true" }),
        withMeta({}),
      ],
      dialed: [
        peering("server.dc1.peering.west.consul", "203.0.113.8:8503", "203.0.113.9:8503"),
        peering("server.dc1.peering.east.consul", "gateway.east.example:443", "203.0.113.7:443"),
        peering("server.dc1.peering.south.consul"),
      ],
    },
  };
});

goldenTest("terminating-gateway-exported", (): TerminatingGatewayState => {
  const web = intention("web", "allow");
  const exported = { inboundPeers: [peerBundle("east")], intentions: [{ ...web, SourcePeer: "east" }] };
  return {
    kind: "terminating-gateway",
    ...common("out"),
    services: [
      linked("billing", { ...exported, instances: [billing("1", "10.0.0.1")] }),
      linked("pay", { ...exported, settings: { protocol: "http" }, instances: [instance("pay")] }),
    ],
  };
});

function ingress(Name: string, members: Parameters<typeof entry>[1]): IngressGatewayState {
  const written: IngressGateway = entry("ingress-gateway", { Name, ...members });
  const defaults = ["api", "shop", "cart"].map((name) => protocol(name, "http"));
  return {
    kind: "ingress-gateway",
    ...common(Name),
    leaf,
    entry: written,
    listeners: (written.Listeners ?? []).map((listener) => ({
      listener,
      services: (listener.Services ?? []).map((service) => ({
        service,
        upstream: serviceUpstream(service.Name, listener.Port, {
          entries: listener.Protocol === "tcp" ? [] : defaults,
        }),
      })),
    })),
  };
}

goldenTest("ingress-gateway", () =>
  ingress("in", {
    Defaults: { MaxConnections: 100, PassiveHealthCheck: { Interval: "5s", MaxFailures: 3 } },
    Listeners: [
      { Port: 5432, Protocol: "tcp", Services: [{ Name: "db", MaxConnections: 7 }] },
      {
        Port: 8080,
        Protocol: "http",
        Services: [
          { Name: "shop", Hosts: ["shop.example"], RequestHeaders: { Set: { "x-from": "outside" } } },
          { Name: "api" },
        ],
      },
    ],
  }),
);

goldenTest("ingress-gateway-tls", () =>
  ingress("in", {
    TLS: { Enabled: true, TLSMinVersion: "TLSv1_2", SDS: { ClusterName: "secrets" } },
    Listeners: [
      { Port: 443, Protocol: "http2", Services: [{ Name: "api" }] },
      {
        Port: 8443,
        Protocol: "http",
        TLS: { TLSMinVersion: "TLSv1_3", SDS: { CertResource: "wildcard" } },
        Services: [
          { Name: "shop", Hosts: ["shop.example"], TLS: { SDS: { CertResource: "shop" } } },
          { Name: "cart", Hosts: ["cart.example"] },
        ],
      },
    ],
  }),
);

type CertificateOfHosts = ApiGatewayState["listeners"][number]["certificates"][number];
const reference = (Name: string): { readonly Name: string } => ({ Name });

goldenTest("api-gateway", (): ApiGatewayState => {
  const gateway = entry("api-gateway", {
    Name: "api",
    Listeners: [
      { Name: "web", Port: 8443, Protocol: "http", Hostname: "*.example", TLS: { MinVersion: "TLSv1_2" } },
      { Name: "plain", Port: 8080, Protocol: "http" },
      { Name: "db", Port: 5432, Protocol: "tcp" },
    ],
  });
  const shop = entry("http-route", {
    Name: "shop",
    Parents: [reference("api")],
    Hostnames: ["shop.example"],
    Rules: [
      { Services: [reference("shop")] },
      {
        Matches: [
          {
            Path: { Match: "prefix", Value: "/cart" },
            Method: "POST",
            Headers: [{ Match: "present", Name: "x-user" }],
            Query: [{ Match: "exact", Name: "v", Value: "2" }],
          },
        ],
        Filters: { Headers: [{ Set: { "x-a": "1" } }], URLRewrite: { Path: "/" } },
        Services: [
          { Name: "cart", Weight: 3, Filters: { Headers: [{ Add: { "x-b": "2" } }] } },
          { Name: "shop", Weight: 1 },
        ],
      },
    ],
  });
  const [web, plain, db] = gateway.Listeners ?? [];
  if (web === undefined || plain === undefined || db === undefined) throw new Error("three listeners");
  const certificate = (Name: string, hosts: readonly string[]): CertificateOfHosts => ({
    entry: entry("inline-certificate", { Name, Certificate: "CERTIFICATE", PrivateKey: "KEY" }),
    hosts,
  });
  const splitter = entry("service-splitter", {
    Name: "shop",
    Splits: [
      { Weight: 90, Service: "shop" },
      { Weight: 10, Service: "shop-next" },
    ],
  });
  const entries = [...["shop", "shop-next", "cart"].map((name) => protocol(name, "http")), splitter];
  return {
    kind: "api-gateway",
    ...common("api"),
    leaf,
    entry: gateway,
    listeners: [
      {
        listener: web,
        routes: [shop],
        certificates: [
          certificate("one", ["shop.example", "both.example"]),
          certificate("two", ["both.example"]),
        ],
      },
      { listener: plain, routes: [shop], certificates: [] },
      {
        listener: db,
        routes: [entry("tcp-route", { Name: "db", Services: [reference("db")] })],
        certificates: [],
      },
    ],
    upstreams: [
      ...["shop", "cart"].map((name) => serviceUpstream(name, 0, { entries })),
      serviceUpstream("db", 0),
    ],
  };
});

/** Binds each listener to the routes and certificates of its name. */
function apiGateway(
  members: Parameters<typeof entry>[1],
  bound: Readonly<Record<string, Partial<ApiGatewayState["listeners"][number]>>>,
  upstreams: ApiGatewayState["upstreams"],
): ApiGatewayState {
  const gateway = entry("api-gateway", { Name: "api", ...members });
  const listeners = (gateway.Listeners ?? []).map((listener) => ({
    listener,
    routes: [],
    certificates: [],
    ...bound[listener.Name],
  }));
  return { kind: "api-gateway", ...common("api"), leaf, entry: gateway, listeners, upstreams };
}

goldenTest("api-gateway-policies", () => {
  const jwt = (Name: string, claim: string) => ({
    Providers: [{ Name, VerifyClaims: [{ Path: [claim], Value: "yes" }] }],
  });
  const rate = (RequestsPerSecond: number) => ({ InstanceLevel: { RequestsPerSecond } });
  const Rules = [
    {
      Matches: [
        {
          Path: { Match: "prefix", Value: "/shop" },
          Headers: [{ Match: "present", Name: "x-bot", Invert: true }],
        },
      ],
      Filters: {
        URLRewrite: { Path: "/" },
        TimeoutFilter: { RequestTimeout: "5s", IdleTimeout: "1s" },
        RetryFilter: { NumRetries: 2, RetryOnStatusCodes: [503] },
        RateLimits: rate(10),
      },
      ResponseFilters: { Headers: [{ Remove: ["server"] }] },
      Services: [
        { Name: "shop", Weight: 1, Limits: { MaxConnections: 9 } },
        {
          Name: "cart",
          Weight: 2,
          Filters: { TimeoutFilter: { RequestTimeout: "9s" }, JWT: jwt("gone", "admin") },
          Limits: { PassiveHealthCheck: { ConsecutiveGatewayFailure: 2 } },
        },
      ],
    },
    {
      Matches: [{ Path: { Match: "regex", Value: "/[a-z]+/.*" }, Method: "GET" }],
      Services: [{ Name: "shop", Limits: { MaxConnections: 7 } }],
    },
  ];
  const router = entry("service-router", {
    Name: "shop",
    Routes: [
      { Match: { HTTP: { PathRegex: String.raw`.*\.png$` } }, Destination: { Service: "cart" } },
      { Match: { HTTP: { PathExact: "/shop/a.b", Methods: ["POST"] } }, Destination: { Service: "cart" } },
      {
        Match: { HTTP: { PathPrefix: "/shop/old", CaseInsensitive: true } },
        Destination: { PrefixRewrite: "/new", RequestTimeout: "2s" },
      },
    ],
  });
  const entries = [protocol("shop", "grpc"), protocol("cart", "grpc"), router];
  const listener = {
    Name: "web",
    Port: 80,
    Protocol: "grpc",
    MaxRequestHeadersKB: 96,
    RateLimits: rate(100),
  };
  const members = {
    Defaults: { MaxConnections: 5, MaxPendingRequests: 3, PassiveHealthCheck: { MaxFailures: 4 } },
    Listeners: [{ ...listener, Default: { JWT: jwt("sso", "user") } }],
  };
  const upstreams = ["shop", "cart"].map((name) => serviceUpstream(name, 0, { entries }));
  const JSONWebKeySet = { Remote: { URI: "http://127.0.0.1:1/keys", FetchAsynchronously: true } };
  return {
    ...apiGateway(members, { web: { routes: [entry("http-route", { Name: "r", Rules })] } }, upstreams),
    jwtProviders: ["sso", "unused"].map((Name) =>
      entry("jwt-provider", { Name, Issuer: Name, JSONWebKeySet }),
    ),
  };
});

const apiRoute = (Name: string, target: Parameters<typeof entry>[1] = {}) =>
  entry("http-route", {
    Name,
    Hostnames: [`${Name}.example`],
    Rules: [{ Services: [{ Name: "shop", ...target }] }],
  });
const shopUpstream = serviceUpstream("shop", 0, { entries: [protocol("shop", "http")] });

goldenTest("api-gateway-tls", () => {
  const Listeners = [
    { Name: "inherited", Port: 1, Protocol: "http2" },
    { Name: "files", Port: 2, Protocol: "http", TLS: { MinVersion: "TLSv1_3" } },
    {
      Name: "raw",
      Port: 3,
      Protocol: "tcp",
      TLS: { SDS: { ClusterName: "secrets", CertResource: "unused" } },
    },
  ];
  const TLS = { TLSMinVersion: "TLSv1_2", SDS: { ClusterName: "secrets", CertResource: "all" } };
  const local = { TLS: { SDS: { CertResource: "own" } } };
  const certificates = [
    entry("file-system-certificate", { Name: "one", Certificate: "cert.pem", PrivateKey: "key.pem" }),
    entry("inline-certificate", { Name: "one", Certificate: "CERTIFICATE", PrivateKey: "KEY" }),
  ].map((one) => ({ entry: one, hosts: [] }));
  const bound = {
    inherited: { routes: [apiRoute("a"), apiRoute("b", local)] },
    files: { routes: [apiRoute("a")], certificates },
    raw: { routes: [entry("tcp-route", { Name: "db", Services: [{ Name: "db", ...local }] })] },
  };
  return apiGateway({ TLS, Listeners }, bound, [shopUpstream, serviceUpstream("db", 0)]);
});

test("listeners on one port serve the routes of both, and plaintext excludes routes with a certificate", () => {
  const Listeners = ["one", "two"].map((Name) => ({ Name, Port: 80, Protocol: "http" }));
  const secured = apiRoute("b", { TLS: { SDS: { ClusterName: "secrets", CertResource: "own" } } });
  const bound = { one: { routes: [apiRoute("a")] }, two: { routes: [secured] } };
  const { listener, route } = resourcesOf(apiGateway({ Listeners }, bound, [shopUpstream]));
  expect(listener.size).toBe(1);
  expect(Object.fromEntries(route)).toMatchObject({
    80: { virtualHosts: [{ name: "a.example" }, { name: "b.example" }] },
    "80_plaintext": { virtualHosts: [{ name: "a.example" }] },
  });
});
