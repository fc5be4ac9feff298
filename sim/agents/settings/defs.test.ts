import { expect, test } from "bun:test";
import type { SettingTree } from "../../../src/config/settings.ts";
import { SimCluster } from "../cluster.ts";
import { dig } from "../dns.ts";
import { http, type Reply } from "../http.ts";

interface Started {
  readonly cluster: SimCluster;
  readonly lines: readonly string[];
  readonly send: (line: string, body?: object) => Reply;
  readonly get: (path: string) => unknown;
}

/** Starts a server, and a client agent with `config`. */
function start(config: SettingTree = {}): Started {
  const lines: string[] = [];
  const cluster = new SimCluster({ log: (line) => void lines.push(line) });
  cluster.client.setup = { config };
  cluster.start().pass(5_000);
  const send: Started["send"] = (line, body) => cluster.run(() => http(cluster.client, line, { body }));
  return { cluster, lines, send, get: (path) => JSON.parse(send(`GET /v1/${path}`).text) as unknown };
}

test("a node's metadata and locality reach the catalog", () => {
  const config = { service: { name: "web" }, node_meta: { rack: "r1" } };
  const { cluster, get } = start({ ...config, locality: { region: "eu", zone: "a" } });
  const node = (Zone: string): object[] => [
    { Node: { Datacenter: "dc1", Meta: { rack: "r1" }, Locality: { Region: "eu", Zone } } },
  ];
  expect(get("health/service/web")).toMatchObject(node("a"));
  cluster.client.crash(false);
  cluster.client.setup = { config: { ...config, locality: { region: "eu", zone: "b" } } };
  cluster.start().pass(5_000);
  expect(get("health/service/web")).toMatchObject(node("b"));
});

test("changing only a node's locality requires node:write", () => {
  const acl = { enabled: true, default_policy: "deny", tokens: { initial_management: "root" } };
  const cluster = new SimCluster({ config: { acl } }).start();
  const put = (token: string, Zone: string): number => {
    const body = { Node: "n", Address: "10.9.0.1", Locality: { Zone } };
    const headers = { "x-consul-token": token };
    return cluster.run(() => http(cluster.client, "PUT /v1/catalog/register", { body, headers })).status;
  };
  expect([put("root", "a"), put("", "b")]).toEqual([200, 403]);
});

test("a configured service reaches the catalog and DNS", () => {
  const web = {
    id: "w1",
    name: "web",
    tags: ["v1"],
    address: "10.9.0.1",
    port: 80,
    meta: { team: "a" },
    tagged_addresses: { wan: { address: "192.0.2.1", port: 81 } },
    weights: { passing: 7, warning: 3 },
    connect: { native: true },
    check: { ttl: "1h", status: "passing" },
    checks: [{ ttl: "1h", status: "warning" }],
  };
  const gateway = { name: "edge", kind: "mesh-gateway", port: 8443 };
  const { cluster, get } = start({ services: [web, gateway, { name: "db", socket_path: "/run/db" }] });
  const TaggedAddresses = { wan: { Address: "192.0.2.1", Port: 81 } };
  const Weights = { Passing: 7, Warning: 3 };
  expect(get("health/connect/web")).toMatchObject([
    { Service: { ID: "w1", Port: 80, Meta: web.meta, TaggedAddresses, Weights } },
  ]);
  expect(get("health/checks/web")).toHaveLength(2);
  expect(get("catalog/service/db")).toMatchObject([{ ServiceSocketPath: "/run/db" }]);
  expect(get("catalog/service/edge")).toMatchObject([{ ServiceKind: "mesh-gateway" }]);
  const reply = cluster.run(() => dig(cluster, cluster.client, "A v1.web.service.consul"));
  expect(reply).toMatchObject({ answers: [{ data: web.address }] });
});

test("a configured service syncs with its own token", () => {
  const acl = { enabled: true, default_policy: "deny", tokens: { initial_management: "root" } };
  const services = [{ name: "with", token: "root" }, { name: "without" }];
  const cluster = new SimCluster({ config: { acl, services } }).start();
  cluster.pass(20_000);
  const headers = { "x-consul-token": "root" };
  const { text } = cluster.run(() => http(cluster.client, "GET /v1/catalog/services", { headers }));
  expect(JSON.parse(text)).toEqual({ consul: [], with: [] });
});

test("a full sync adopts overridden tags and reserved addresses", () => {
  const { cluster, send, get } = start({ service: { name: "web", enable_tag_override: true } });
  for (const Address of ["240.0.0.1", "240.0.0.2"]) {
    const owned = { Tags: [Address], TaggedAddresses: { "consul-virtual": { Address, Port: 1 } } };
    const Service = { Service: "web", EnableTagOverride: true, ...owned };
    send("PUT /v1/catalog/register", { Node: cluster.client.name, SkipNodeUpdate: true, Service });
    cluster.pass(125_000);
    expect(get("agent/service/web")).toMatchObject(owned);
  }
});

test("sidecars and exposed checks take ports from their ranges", () => {
  const ports = {
    sidecar_min_port: 30_000,
    sidecar_max_port: 30_000,
    expose_min_port: 31_000,
    expose_max_port: 31_001,
  };
  const check = { http: "http://localhost:80/", interval: "10s" };
  const connect = { sidecar_service: { proxy: { expose: { checks: true } } } };
  const { send, get } = start({
    ports,
    service: { name: "web", port: 80, checks: [check, check, check], connect },
  });
  expect(get("agent/service/web-sidecar-proxy")).toMatchObject({ Port: 30_000 });
  expect(get("health/checks/web")).toMatchObject([31_000, 31_001, 0].map((ExposedPort) => ({ ExposedPort })));
  const second = send("PUT /v1/agent/service/register", {
    Name: "db",
    Port: 1,
    Connect: { SidecarService: {} },
  });
  expect(second.text).toContain("none left");
});

test.each([true, false])("a sidecar inherits its locality, and defaults if enabled: %p", (isEnabled) => {
  const { send, get } = start({ enable_central_service_config: isEnabled });
  send("PUT /v1/config", { Kind: "service-defaults", Name: "web", Protocol: "grpc" });
  const Locality = { Region: "eu", Zone: "a" };
  send("PUT /v1/agent/service/register", {
    Name: "web",
    Port: 80,
    Locality,
    Connect: { SidecarService: {} },
  });
  expect(get("health/connect/web")).toMatchObject([{ Service: { Locality } }]);
  expect(send("GET /v1/agent/service/web-sidecar-proxy").text.includes("grpc")).toBe(isEnabled);
});

test("warns once of each service whose name is no DNS label", () => {
  const { send, lines } = start({ service: { name: "a.b" } });
  for (const Name of ["a.b", "web", "x".repeat(64)]) send("PUT /v1/agent/service/register", { Name });
  expect(lines.filter((line) => line.includes("discoverable"))).toEqual([
    expect.stringContaining("invalid characters"),
    expect.stringContaining("too long"),
  ]);
});

test("a check whose ID is NUL is listed first", () => {
  const { send, get } = start();
  const Checks = ["\0", "a", "a\0b", "ab"].map((CheckID) => ({ CheckID, Name: "check" }));
  send("PUT /v1/catalog/register", { Node: "n", Address: "10.9.0.1", Checks });
  expect(get("health/node/n")).toMatchObject(Checks);
});

test("refuses empty autopilot durations, and a transfer to the leader", () => {
  const { cluster, send } = start();
  for (const name of ["LastContactThreshold", "serverstabilizationtime"])
    expect(send("PUT /v1/operator/autopilot/configuration", { [name]: "" }).status).toBe(400);
  const { leader } = cluster;
  const reply = cluster.run(() => http(leader, `POST /v1/operator/raft/transfer-leader?id=${leader.id}`));
  expect(reply.text).toContain("to itself");
});

test("a trace monitor begins with a line of its own", () => {
  const { cluster } = start();
  const closing = new AbortController();
  let text = "";
  const read = (part: Uint8Array | string): void => {
    text += Buffer.from(part).toString();
    if (text !== "") closing.abort();
  };
  cluster.run(() =>
    http(cluster.leader, "GET /v1/agent/monitor?loglevel=trace", { read, signal: closing.signal }),
  );
  expect(text).toContain("log monitor started");
});

test("a proxy's mesh gateway mode applies to its upstreams", () => {
  const proxy = {
    mesh_gateway: { mode: "local" },
    upstreams: [{ destination_name: "db", local_bind_port: 9191 }],
  };
  const { get } = start({ service: { name: "web", port: 80, connect: { sidecar_service: { proxy } } } });
  const Upstreams = expect.arrayContaining([
    expect.objectContaining({ DestinationName: "db", MeshGateway: { Mode: "local" } }),
  ]) as unknown;
  expect(get("agent/service/web-sidecar-proxy")).toMatchObject({ Proxy: { Upstreams } });
});

test("a transparent proxy reaches the catalog with the upstreams of its central defaults", () => {
  const { cluster, send, get } = start();
  const UpstreamConfig = { Defaults: { ConnectTimeoutMs: 9 }, Overrides: [{ Name: "db", Protocol: "grpc" }] };
  send("PUT /v1/config", { Kind: "service-defaults", Name: "web", Mode: "transparent", UpstreamConfig });
  send("PUT /v1/agent/service/register", { Name: "web", Port: 80, Connect: { SidecarService: {} } });
  cluster.pass(5_000);
  const Upstreams = ["*", "db"].map((DestinationName) => ({ DestinationName }));
  expect(get("health/connect/web")).toMatchObject([{ Service: { Proxy: { Upstreams } } }]);
});
