/** Follows an unknown or refused input from the servers to the responses that Envoy gets. */
import { afterEach, expect, test } from "bun:test";
import { unknownToken } from "../../acl/access.ts";
import { allowAll } from "../../acl/authorizer.ts";
import { instance, MeshWorld, sidecar } from "../../agent/mesh/testing/test-world.ts";
import { completeWork } from "../../lib/async/sliced-work.ts";
import { findGaps } from "../../mesh/envoy/gaps.ts";
import { resourcesOf } from "../../mesh/envoy/testing/resources.ts";
import { resourceTypes, type ResourceKind } from "../../mesh/envoy/resources.ts";
import { entry as configEntry, serviceUpstream } from "../../mesh/envoy/testing/states.ts";
import { Upstream } from "../../wire/definitions/proxy.ts";
import { NodeService } from "../../wire/definitions/service.ts";
import { tryLater } from "../../domain/errors/codes.ts";
import { NoServersError } from "../../wire/rpc/error-text.ts";
import { PermissionDeniedError, RpcError, type RpcMethod } from "../../wire/rpc/method.ts";
import { entryFromJson } from "../../wire/structs/config/from-json.ts";
import { Intention } from "../../wire/structs/intention.ts";
import { GatewayService } from "../../wire/structs/operator-state.ts";
import { Session, type Resources } from "./session.ts";

const kinds = Object.keys(resourceTypes) as ResourceKind[];
const withUpstream = (more: Partial<Upstream>, Mode = ""): NodeService => ({
  ...sidecar,
  Proxy: {
    ...sidecar.Proxy,
    Mode,
    Upstreams: [Upstream.make({ DestinationName: "db", LocalBindPort: 9191, ...more })],
  },
});
const gateway = (Kind: string) => NodeService.make({ Kind, ID: "web-proxy", Service: "web", Port: 8443 });
const proxies = {
  sidecar,
  "sidecar with a gateway": withUpstream({ Datacenter: "dc2", MeshGateway: { Mode: "remote" } }),
  "sidecar with a query": withUpstream({ DestinationType: "prepared_query" }),
  "transparent proxy": withUpstream({ LocalBindPort: 0 }, "transparent"),
  "mesh gateway": gateway("mesh-gateway"),
  "ingress gateway": gateway("ingress-gateway"),
  "terminating gateway": gateway("terminating-gateway"),
};

const worlds: MeshWorld[] = [];
afterEach(() => {
  for (const world of worlds.splice(0)) world.ending.abort();
});

function respond(world: MeshWorld, name: string, reply: (request: Record<string, unknown>) => object): void {
  world.servers.handle({ name } as RpcMethod<Record<string, unknown>, object>, reply);
}

function startAgent(proxy: NodeService = sidecar): MeshWorld {
  const world = new MeshWorld({ isGuarded: true });
  worlds.push(world);
  world.register(proxy, "first");
  world.hasDefaults = true;
  respond(world, "ConfigEntry.ResolveServiceConfig", () => ({
    ProxyConfig: { local_connect_timeout_ms: 1234 },
  }));
  const db = instance("10.0.0.1");
  const Nodes = [
    { ...db, Service: { ...sidecar, TaggedAddresses: { virtual: { Address: "10.9.9.9", Port: 0 } } } },
  ];
  const Services = [{ Name: "db" }];
  for (const name of ["Health.ServiceNodes", "Internal.ServiceDump", "PreparedQuery.Execute"]) {
    respond(world, name, () => ({ Nodes }));
  }
  for (const name of ["Internal.IntentionUpstreams", "Catalog.ServiceList"]) {
    respond(world, name, () => ({ Services }));
  }
  respond(world, "Catalog.ListDatacenters", () => ["dc1", "dc2"]);
  const link = GatewayService.make({
    Service: { ...GatewayService.zero.Service, Name: "db" },
    Port: 80,
    Protocol: "tcp",
  });
  respond(world, "Catalog.GatewayServices", () => ({ Services: [link] }));
  const entries: Record<string, object> = {
    "ingress-gateway": { Name: "web", Listeners: [{ Port: 80, Protocol: "tcp", Services }] },
    mesh: { TLS: { Incoming: { TLSMinVersion: "TLSv1_3" } } },
  };
  respond(world, "ConfigEntry.Get", ({ Kind }) => {
    const entry = entries[String(Kind)];
    return entry === undefined ? {} : { Entry: entryFromJson({ Kind: String(Kind), ...entry }) };
  });
  return world;
}

function allow(world: MeshWorld, SourceName: string): void {
  respond(world, "Intention.Match", () => ({
    Matches: [[Intention.make({ SourceName, SourceNS: "default", Action: "allow" })]],
  }));
}

/** Holds resources as Envoy does. A resource's version is its JSON. */
class FakeEnvoy {
  readonly held = Object.fromEntries(kinds.map((kind) => [kind, {}])) as Record<
    ResourceKind,
    Record<string, string>
  >;
  error: unknown;

  text(kind: ResourceKind): string {
    return Object.values(this.held[kind]).join();
  }

  async connect(world: MeshWorld, token = "second"): Promise<this> {
    this.#follow(world, token).catch((error: unknown) => (this.error = error));
    for (const ms of [100, 3_100]) await world.clock.pass(ms);
    return this;
  }

  async #follow(world: MeshWorld, token: string): Promise<void> {
    const session = new Session({ isSotw: false, encode: () => new Uint8Array() });
    const quiet = { nonce: "", refusal: undefined, subscribe: [], unsubscribe: [], versions: {} };
    const secrets = ["roots", "leaf~web", "leaf~db"];
    for (const kind of kinds) {
      session.receive(kind, {
        ...quiet,
        subscribe: kind === "secret" ? secrets : [],
        versions: this.held[kind],
      });
    }
    for await (const state of world.states.watch({ id: "web-proxy", node: "", token }, world.ending.signal)) {
      const { resources, gaps } = findGaps(state, resourcesOf(state));
      const of = (kind: ResourceKind) =>
        new Map(
          [...resources[kind]].map(([name, one]) => [name, { version: JSON.stringify(one), value: "" }]),
        );
      session.update(Object.fromEntries(kinds.map((kind) => [kind, of(kind)])) as unknown as Resources, gaps);
      for (
        let reply = completeWork(session.next());
        reply !== undefined;
        reply = completeWork(session.next())
      ) {
        const { kind, put, removed, nonce } = reply;
        for (const { name, version } of put) this.held[kind][name] = version;
        // Envoy subscribes to the other kinds by name, and is never told to remove them.
        if (kind === "cluster" || kind === "listener") {
          for (const name of removed) Reflect.deleteProperty(this.held[kind], name);
        }
        session.receive(kind, { ...quiet, nonce });
      }
    }
  }
}

test.each(Object.entries(proxies))(
  "a %s keeps its configuration, whichever input a restarted agent lacks",
  async (_, proxy) => {
    const first = startAgent(proxy);
    const methods = new Set(["leaf"]);
    first.servers.refuse = (method) => void methods.add(method);
    const envoy = await new FakeEnvoy().connect(first);
    const before = structuredClone(envoy.held);
    expect([envoy.text("endpoint"), first.staleProxies.list()]).toEqual([
      expect.stringContaining("10.0.0.1"),
      [],
    ]);
    for (const failing of methods) {
      const world = startAgent(proxy);
      world.servers.refuse = (method) => (method === failing ? new RpcError(tryLater.text) : undefined);
      if (failing === "leaf") world.leafError = new NoServersError();
      await envoy.connect(world);
      expect([failing, envoy.held, envoy.error]).toEqual([failing, before, undefined]);
      if (failing !== "leaf" || proxy.Kind !== "mesh-gateway") {
        expect(world.staleProxies.list()).toMatchObject([{ id: "web-proxy" }]);
      }
    }
  },
);

test("a sidecar keeps an upstream for which a server returns an unexpected error", async () => {
  const envoy = await new FakeEnvoy().connect(startAgent());
  const before = structuredClone(envoy.held);
  const world = startAgent();
  world.servers.refuse = (method) => (method === "DiscoveryChain.Get" ? new RpcError("a bug") : undefined);
  expect((await envoy.connect(world)).held).toEqual(before);
  allow(world, "billing");
  await world.clock.pass(50);
  expect(envoy.text("listener")).toContain("billing");
});

test("a new Envoy starts without unknown endpoints, and gets them later", async () => {
  const world = startAgent();
  world.servers.refuse = (method) => (method === "Health.ServiceNodes" ? new NoServersError() : undefined);
  const envoy = await new FakeEnvoy().connect(world);
  expect(envoy.text("endpoint")).toBe('{"clusterName":"db.default.dc1.internal.1.consul"}');
  allow(world, "billing");
  await world.clock.pass(50);
  expect(envoy.text("listener")).toContain("billing");
  world.servers.refuse = undefined;
  await world.clock.pass(20_000);
  expect([envoy.text("endpoint"), world.gauges.at(0), world.gauges.at(-1)]).toEqual([
    expect.stringContaining("10.0.0.1"),
    1,
    0,
  ]);
  world.dbAt();
  await world.clock.pass(50);
  expect(envoy.text("endpoint")).not.toContain("10.0.0.1");
});

test("while the CA cannot sign, a running Envoy gets intentions, and a new one gets nothing", async () => {
  const running = await new FakeEnvoy().connect(startAgent());
  const world = startAgent();
  world.leafError = new RpcError("Vault is sealed");
  allow(world, "billing");
  expect((await running.connect(world)).text("listener")).toContain("billing");
  expect((await new FakeEnvoy().connect(world)).text("listener")).toBe("");
});

/** Deletes the registration's token. The stream's token may not call the methods in `denied`. */
async function deleteToken(world: MeshWorld, denied = /^$/u): Promise<void> {
  world.servers.refuse = (method, { Token }) => {
    if (Token === "first") return unknownToken();
    return denied.test(method) ? new PermissionDeniedError() : undefined;
  };
  allow(world, "billing");
  for (const ms of [50, 50, 50, 50]) await world.clock.pass(ms);
}

test("the stream's token replaces a deleted one, also through an outage, until that returns", async () => {
  const world = startAgent();
  const envoy = await new FakeEnvoy().connect(world);
  await deleteToken(world);
  expect([envoy.text("listener"), world.staleProxies.list()]).toEqual([
    expect.stringContaining("billing"),
    [],
  ]);
  world.servers.failure = new NoServersError();
  await world.clock.pass(10_000);
  expect(world.leafTokens.at(-1)).toBe("second");
  world.servers.failure = world.servers.refuse = undefined;
  await world.clock.pass(60_000);
  expect(world.leafTokens.at(-1)).toBe("first");
});

test.each(Object.entries(proxies))(
  "a %s keeps the upstreams that the stream's token may not read",
  async (_, proxy) => {
    const world = startAgent(proxy);
    const envoy = await new FakeEnvoy().connect(world);
    const before = structuredClone(envoy.held);
    for (const name of [
      "Catalog.ServiceList",
      "Internal.ServiceDump",
      "Internal.IntentionUpstreams",
      "PreparedQuery.Execute",
    ]) {
      respond(world, name, () => ({ ResultsFilteredByACLs: true }));
    }
    await deleteToken(world, /^(?:Health|DiscoveryChain)\./u);
    const { cluster, endpoint, listener } = envoy.held;
    expect([cluster, endpoint, Object.keys(listener)]).toEqual([
      before.cluster,
      before.endpoint,
      Object.keys(before.listener),
    ]);
    expect(envoy.text("listener").includes("billing")).toBe(/connect|terminating/u.test(proxy.Kind));
    expect(world.staleProxies.list()).toHaveLength(1);
  },
);

test("a terminating gateway drops a service whose intentions the stream's token may not read", async () => {
  const world = startAgent(proxies["terminating gateway"]);
  const envoy = await new FakeEnvoy().connect(world);
  await deleteToken(world, /^Intention/u);
  expect(envoy.text("listener") + envoy.text("cluster")).not.toContain("db.default");
});

test("a stream gets nothing that another stream's token has read", async () => {
  const world = startAgent();
  world.servers.refuse = (method, { Token }) => {
    if (Token === "first") return unknownToken();
    return Token === "narrow" && method.startsWith("Health") ? new PermissionDeniedError() : undefined;
  };
  expect((await new FakeEnvoy().connect(world)).text("endpoint")).toContain("10.0.0.1");
  expect((await new FakeEnvoy().connect(world, "narrow")).text("endpoint")).toMatch(
    /^\{"clusterName":"[^"]+"\}$/u,
  );
});

test.each([
  ["another datacenter does not know it", "dc2", unknownToken()],
  ["it has lost its permissions", "dc1", new PermissionDeniedError()],
])("the registration's token stays in use if %s", async (_, datacenter, error) => {
  const world = startAgent(proxies["sidecar with a gateway"]);
  await new FakeEnvoy().connect(world);
  world.servers.refuse = (__, { Datacenter }) => (Datacenter === datacenter ? error : undefined);
  world.servers.changed();
  await world.clock.pass(200_000);
  expect([world.leafTokens.at(-1), world.warnings]).toEqual(["first", [error.message]]);
  expect(world.staleProxies.list()).toMatchObject([{ reason: error.message }]);
});

test("a refused stream is reported for a minute, unless another is served", async () => {
  const world = startAgent();
  const refuse = async (): Promise<void> => {
    world.authorizer = { ...allowAll, may: () => false };
    await new FakeEnvoy().connect(world, "wrong");
    world.authorizer = undefined;
  };
  await refuse();
  expect(world.staleProxies.list()).toHaveLength(1);
  await world.clock.pass(60_000);
  expect(world.staleProxies.list()).toEqual([]);
  await refuse();
  await new FakeEnvoy().connect(world);
  await refuse();
  expect(world.staleProxies.list()).toEqual([]);
});

test("a sidecar that lacks an upstream still closes its former inbound listener", async () => {
  const envoy = await new FakeEnvoy().connect(startAgent());
  const world = startAgent({ ...sidecar, Port: 1 });
  await deleteToken(world, /^DiscoveryChain/u);
  await envoy.connect(world);
  expect(Object.keys(envoy.held.listener)).toEqual(["db:127.0.0.1:9191", "public_listener:0.0.0.0:1"]);
});

test("a gateway that keeps a refused upstream closes its port when the entry is deleted", async () => {
  const world = startAgent(proxies["ingress gateway"]);
  const envoy = await new FakeEnvoy().connect(world);
  respond(world, "Catalog.GatewayServices", () => ({ ResultsFilteredByACLs: true }));
  await deleteToken(world, /^(?:Health|DiscoveryChain)\./u);
  expect(envoy.text("listener")).toContain("db.default");
  respond(world, "ConfigEntry.Get", () => ({}));
  await world.clock.pass(50);
  expect(envoy.text("listener")).toBe("");
});

test("a terminating gateway's new service with unknown intentions holds up no other", async () => {
  const world = startAgent(proxies["terminating gateway"]);
  const envoy = await new FakeEnvoy().connect(world);
  const Services = ["db", "mail"].map((Name) =>
    GatewayService.make({ Service: { ...GatewayService.zero.Service, Name } }),
  );
  world.servers.refuse = (_, request) =>
    JSON.stringify(request).includes('"mail"') ? new NoServersError() : undefined;
  respond(world, "Catalog.GatewayServices", () => ({ Services }));
  allow(world, "billing");
  await world.clock.pass(3_100);
  expect(["billing", "mail"].map((name) => envoy.text("listener").includes(name))).toEqual([true, false]);
});

test("a stream without permission causes no request with its token", async () => {
  const world = startAgent();
  await deleteToken(world);
  world.authorizer = { ...allowAll, may: () => false };
  expect((await new FakeEnvoy().connect(world)).error).toBeInstanceOf(PermissionDeniedError);
  expect(world.leafTokens).not.toContain("second");
});

test("a mesh gateway needs no federation states, but keeps a datacenter that only they name", async () => {
  const world = startAgent(proxies["mesh gateway"]);
  world.servers.refuse = (method) => (method.startsWith("Federation") ? new RpcError("disabled") : undefined);
  const envoy = await new FakeEnvoy().connect(world);
  expect(world.staleProxies.list()).toEqual([]);
  const restarted = startAgent(proxies["mesh gateway"]);
  respond(restarted, "Catalog.ListDatacenters", () => ["dc1"]);
  respond(restarted, "FederationState.ListMeshGateways", () => ({ DatacenterNodes: { dc2: [] } }));
  expect((await envoy.connect(restarted)).text("listener")).toContain("dc2");
});

test("a restarted agent reads the central defaults with the stream's token", async () => {
  const world = startAgent();
  await deleteToken(world);
  expect((await new FakeEnvoy().connect(world)).text("cluster")).toContain("1.234s");
});

test("a failover step whose new target is unknown loses the old target's endpoints", async () => {
  const world = startAgent();
  const failOverTo = (Datacenter: string): void => {
    const entries = [
      configEntry("service-resolver", { Name: "db", Failover: { "*": { Targets: [{ Datacenter }] } } }),
    ];
    respond(world, "DiscoveryChain.Get", () => ({ Chain: serviceUpstream("db", 0, { entries }).chain }));
  };
  world.servers.refuse = (_, { Datacenter }) => (Datacenter === "dc3" ? new NoServersError() : undefined);
  failOverTo("dc2");
  const envoy = await new FakeEnvoy().connect(world);
  expect(envoy.text("endpoint").match(/10\.0\.0\.1/gu)).toHaveLength(2);
  failOverTo("dc3");
  await world.clock.pass(3_100);
  expect(envoy.text("endpoint").match(/10\.0\.0\.1/gu)).toHaveLength(1);
});

test.each([
  ["dc2", true, true],
  ["dc2", false, false],
  ["dc1", true, false],
])(
  "a query with instances in %s, then none and an unreachable target (%p), keeps them: %p",
  async (Datacenter, IsIncomplete, keeps) => {
    const world = startAgent(proxies["sidecar with a query"]);
    const { Node, Service } = instance("10.0.0.1");
    respond(world, "PreparedQuery.Execute", () => ({
      Nodes: [{ Node: { ...Node, Datacenter }, Service, Checks: null }],
    }));
    const envoy = await new FakeEnvoy().connect(world);
    respond(world, "PreparedQuery.Execute", () => ({ IsIncomplete }));
    await world.clock.pass(70_000);
    expect(envoy.text("endpoint").includes("10.0.0.1")).toBe(keeps);
  },
);

test.each(["none", "Health.ServiceNodes"])(
  "an upstream that is unregistered goes, with the failing method %s",
  async (failing) => {
    const envoy = await new FakeEnvoy().connect(startAgent());
    const world = startAgent(withUpstream({ DestinationName: "mail" }));
    world.servers.refuse = (method) => (method === failing ? new NoServersError() : undefined);
    await envoy.connect(world);
    expect(envoy.text("listener") + envoy.text("cluster")).not.toContain("db.default");
  },
);

test.each(["intentions", "leaf"])("a sidecar's stream ends with the denial of its %s", async (what) => {
  const world = startAgent();
  const denial = new PermissionDeniedError(what);
  if (what === "leaf") world.leafError = denial;
  else world.servers.refuse = (method) => (method === "Intention.Match" ? denial : undefined);
  expect((await new FakeEnvoy().connect(world)).error).toBe(denial);
});
