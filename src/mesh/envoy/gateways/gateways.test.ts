import { expect, test } from "bun:test";
import { EnvoyExtension } from "../../../wire/definitions/proxy.ts";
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
  ProxyState,
  TerminatingGatewayState,
} from "../../proxy-state.ts";
import { resourcesOf } from "../testing/resources.ts";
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

const webListener = { Name: "web", Port: 80, Protocol: "http" };
const sent = (
  state: Parameters<typeof resourcesOf>[0],
  kind: keyof ReturnType<typeof resourcesOf>,
): unknown[] => [...resourcesOf(state)[kind].values()];

test.each<[string, Parameters<typeof entry>[1]]>([
  ["no service", {}],
  ["a refused chain", { Services: [{ Name: "hidden" }] }],
  ["a TCP service", { Services: [{ Name: "db" }] }],
  ["an unreachable split", { Services: [{ Name: "split" }] }],
  ["an unreachable router destination", { Services: [{ Name: "routed" }] }],
  ["an invalid filter", { Services: [{ Name: "shop" }], Filters: { Headers: [{ Set: { a: "1%" } }] } }],
  ["no SDS cluster", { Services: [{ Name: "shop", TLS: { SDS: { CertResource: "own" } } }] }],
])("a route with %s answers 500 in front of a broader one", (_, rule) => {
  const entries = [
    ...["split", "routed", "far"].map((name) => protocol(name, "http")),
    entry("service-resolver", { Name: "far", Redirect: { Peer: "west" } }),
    entry("service-splitter", { Name: "split", Splits: [{ Weight: 100, Service: "far" }] }),
    entry("service-router", { Name: "routed", Routes: [{ Destination: { Service: "far" } }] }),
  ];
  const upstreams = ["db", "split", "routed"].map((name) => ({
    ...serviceUpstream(name, 0, { entries }),
    bundles: new Map(),
  }));
  const Matches = [{ Path: { Match: "prefix", Value: "/admin" } }];
  const routes = [
    apiRoute("a"),
    entry("http-route", { Name: "b", Hostnames: ["a.example"], Rules: [{ Matches, ...rule }] }),
  ];
  const state = apiGateway({ Listeners: [webListener] }, { web: { routes } }, [shopUpstream, ...upstreams]);
  const [table] = sent(state, "route") as { virtualHosts: { routes: unknown[] }[] }[];
  const found = table?.virtualHosts[0]?.routes;
  expect(found?.[0]).toEqual({ match: { prefix: "/admin" }, directResponse: { status: 500 } });
  expect(found?.at(-1)).toHaveProperty("route.cluster");
});

test("a TCP listener serves no HTTP route that is still bound to it", () => {
  const Listeners = [{ ...webListener, Protocol: "tcp" }];
  expect(
    sent(apiGateway({ Listeners }, { web: { routes: [apiRoute("a")] } }, [shopUpstream]), "listener"),
  ).toEqual([]);
});

test("a renewed certificate serves beside the old one, and the leaf replaces no missing one", () => {
  const presented = (hosts: readonly string[], listed: number): unknown => {
    const certificates = hosts.map((host, notAfterMs) => ({
      entry: entry("inline-certificate", { Name: `c${notAfterMs}` }),
      hosts: [host],
      notAfterMs,
    }));
    const TLS = { Certificates: Array.from({ length: listed }, (_, at) => reference(`c${at}`)) };
    const state = apiGateway(
      { Listeners: [{ ...webListener, TLS }] },
      { web: { routes: [apiRoute("a")], certificates } },
      [shopUpstream],
    );
    return JSON.stringify(sent(state, "listener")).match(/(?<=certificate~)\w+|leaf/gu);
  };
  expect(presented(["a", "a"], 2)).toEqual(["c1", "c1"]);
  expect(presented(["a", "b"], 3)).toEqual(["c1", "c0", "c1"]);
  expect(presented(["a*", "b"], 2)).toEqual(["c1", "c1"]);
  expect(presented(["a", "b"], 2)).toEqual(["c1", "c0", "leaf"]);
});

test("an ingress service without a chain keeps its hosts from a wildcard", () => {
  const Services = [
    { Name: "shop", Hosts: ["*"] },
    { Name: "api", Hosts: ["api.example"] },
  ];
  const state = ingress("in", { Listeners: [{ Port: 80, Protocol: "http", Services }] });
  const listeners = state.listeners.map((one) => ({ ...one, services: one.services.slice(0, 1) }));
  expect(sent({ ...state, listeners }, "route")).toMatchObject([
    { virtualHosts: [{ name: "shop" }, { name: "api", routes: [{ directResponse: { status: 503 } }] }] },
  ]);
});

test.each([
  ["passing", ["passing", "critical"], ["HEALTHY", "UNHEALTHY"]],
  ["passing", ["critical"], ["HEALTHY"]],
  ["critical", ["passing"], ["UNHEALTHY"]],
])("a mesh gateway's own health counts: a %s service behind %j", (status, statuses, expected) => {
  const entries = [
    entry("service-defaults", { Name: "db", MeshGateway: { Mode: "remote" } }),
    entry("service-resolver", { Name: "db", Redirect: { Datacenter: "dc2" } }),
  ];
  const upstream = serviceUpstream("db", 1, { entries });
  const instances = new Map([...upstream.instances.keys()].map((id) => [id, [instance("db", { status })]]));
  const gateways = new Map([["dc2", statuses.map((one) => instance("gate", { status: one }))]]);
  expect(sent(sidecarState({ upstreams: [{ ...upstream, instances, gateways }] }), "endpoint")).toMatchObject(
    [{ endpoints: [{ lbEndpoints: expected.map((healthStatus) => ({ healthStatus })) }] }],
  );
});

test("a mesh gateway names clusters in lower case, and sends subsets to a terminating gateway", () => {
  const instances = [
    { ...instance("out"), Service: NodeService.make({ Kind: "terminating-gateway", Port: 1 }) },
  ];
  const { endpoint } = resourcesOf({
    kind: "mesh-gateway",
    limits: null,
    ...common("between"),
    ...unlinked,
    services: [{ name: "Billing", resolver: versions, instances }],
    imports: [[imported("Mail", "203.0.113.7")]],
    gateways: new Map(),
    federation: undefined,
  });
  expect([...endpoint.keys()].map((name) => name.split(".default")[0])).toEqual([
    "billing",
    "v1.billing",
    "v2.billing",
    "mail",
  ]);
  for (const one of endpoint.values()) expect(one).toMatchObject({ endpoints: [{ lbEndpoints: [{}] }] });
});

test("a Lua script runs only in proxies of its ProxyType", () => {
  const EnvoyExtensions = ["api-gateway", "connect-proxy"].map((ProxyType) =>
    EnvoyExtension.make({
      Name: "builtin/lua",
      Arguments: { ProxyType, Listener: "outbound", Script: `--${ProxyType}` },
    }),
  );
  const gateway = apiGateway({ Listeners: [webListener] }, { web: { routes: [apiRoute("a")] } }, [
    shopUpstream,
  ]);
  const sidecar = sidecarState({
    upstreams: [serviceUpstream("shop", 1, { entries: [protocol("shop", "http")] })],
  });
  const scripts = [gateway, sidecar].map((state) =>
    JSON.stringify(sent({ ...state, proxy: { ...proxy, EnvoyExtensions } }, "listener"))
      .match(/--[\w-]+/gu)
      ?.join(),
  );
  expect(scripts).toEqual(["--api-gateway", "--connect-proxy"]);
});

test.each<[string, () => ProxyState]>([
  ["terminating", () => ({ kind: "terminating-gateway", ...common("out"), services: [linked("billing")] })],
  [
    "ingress",
    () => ingress("in", { Listeners: [{ Port: 80, Protocol: "http", Services: [{ Name: "shop" }] }] }),
  ],
  [
    "API",
    () => apiGateway({ Listeners: [webListener] }, { web: { routes: [apiRoute("a")] } }, [shopUpstream]),
  ],
  [
    "mesh",
    () => ({
      kind: "mesh-gateway",
      limits: null,
      ...common("between"),
      ...unlinked,
      services: [],
      gateways: new Map(),
      federation: undefined,
    }),
  ],
])("on an IPv6 node, the %s gateway accepts both families", (_kind, make) => {
  const state = make();
  const { listener } = resourcesOf({
    ...state,
    service: { ...state.service, Address: "" },
    isIpv6Node: true,
  });

  expect([...listener.values()]).toMatchObject([
    { address: { socketAddress: { address: "::", ipv4Compat: true } } },
  ]);
});
