import { expect, test } from "bun:test";
import { completeWork } from "../../../lib/async/sliced-work.ts";
import { WatchSet } from "../../../state/store/watch.ts";
import type { JsonObject } from "../../../wire/schema/codec.ts";
import { proxyOf, TestCluster } from "../testing/kit.ts";
import { exportedServices, peersOf, trustBundlesFor } from "./exported-services.ts";
import { configEntries } from "../../../state/mesh/config-entries.ts";

const datacenter = "dc1";

/** Builds the config entry from a map of services to consumer peers. */
const exporting = (services: Readonly<Record<string, readonly string[]>>): JsonObject => ({
  Kind: "exported-services",
  Name: "default",
  Services: Object.entries(services).map(([Name, peers]) => ({
    Name,
    Consumers: peers.map((Peer) => ({ Peer })),
  })),
});

/** Describes each exported service with its protocol and TCP targets. */
function exportsTo({ store }: TestCluster, peer: string, watch = new WatchSet()): readonly string[] {
  return completeWork(exportedServices(store.recording(watch), { peer, datacenter })).value.map(
    ({ name, chain }) => {
      const targets = (chain?.tcpTargets ?? []).map(({ Service }) => Service);
      return chain === undefined ? name : [name, chain.protocol, ...targets].join(" ");
    },
  );
}

test("a peer gets the services that the entry exports to it", async () => {
  const cluster = await TestCluster.open();
  expect(exportsTo(cluster, "east")).toEqual([]);
  await cluster.write(exporting({ web: ["east", "west"], db: ["west"], consul: ["west"], soon: ["east"] }));
  await cluster.serve("web");
  await cluster.serve("db", { Connect: { Native: true, SidecarService: null, PeerMeta: null } });
  expect(exportsTo(cluster, "east")).toEqual(["soon", "web"]);
  expect(exportsTo(cluster, "WEST")).toEqual(["db tcp db", "web"]);
  expect(exportsTo(cluster, "north")).toEqual([]);
});

test("* exports all services except consul, including virtual services", async () => {
  const cluster = await TestCluster.open();
  for (const name of ["consul", "web", "db", "billing"]) await cluster.serve(name);
  await cluster.serve("web-sidecar-proxy", proxyOf("web"));
  await cluster.serve("gateway", { Kind: "mesh-gateway" });
  await cluster.write({ Kind: "service-defaults", Name: "shop", Protocol: "http" });
  await cluster.write({ Kind: "service-router", Name: "shop", Routes: [] });
  await cluster.write({ Kind: "service-resolver", Name: "store", Redirect: { Service: "web" } });
  await cluster.write({ Kind: "service-resolver", Name: "servers", Redirect: { Service: "consul" } });
  await cluster.write({ Kind: "terminating-gateway", Name: "out", Services: [{ Name: "billing" }] });
  await cluster.write(exporting({ "*": ["east"], WEB: ["east"] }));
  expect(exportsTo(cluster, "east")).toEqual([
    "billing tcp billing",
    "db",
    "servers",
    "shop http",
    "store tcp web",
    "web tcp web",
  ]);
});

test("without a CA, no service is exported through the mesh", async () => {
  const cluster = await TestCluster.open("");
  await cluster.serve("web", proxyOf("web"));
  await cluster.write(exporting({ web: ["east"] }));
  expect(exportsTo(cluster, "east")).toEqual(["web"]);
});

test("the watch fires for a new service, entry or chain", async () => {
  const cluster = await TestCluster.open();
  await cluster.serve("web");
  const changes = [
    () => cluster.write(exporting({ "*": ["east"] })),
    () => cluster.serve("db"),
    () => cluster.serve("web-proxy", proxyOf("web")),
    () => cluster.write({ Kind: "service-defaults", Name: "web", Protocol: "http" }),
  ];
  for (const change of changes) {
    const watch = new WatchSet();
    const before = exportsTo(cluster, "east", watch);
    let isWoken = false;
    cluster.store.watches.watch(watch, () => (isWoken = true));
    await change();
    expect(isWoken).toBe(true);
    expect(exportsTo(cluster, "east")).not.toEqual(before);
  }
  expect(exportsTo(cluster, "east")).toEqual(["db", "web http"]);
});

test("a service's peers come from its exact entry, or else from *", async () => {
  const cluster = await TestCluster.open();
  for (const peer of ["east", "west"]) await cluster.link(peer);
  await cluster.write(exporting({ "*": ["west", "unknown"], web: ["East"] }));
  const names = (service: string): readonly string[] =>
    peersOf(cluster.store, service).map(({ Name }) => Name);
  expect([names("Web"), names("db")]).toEqual([["east"], ["west"]]);
});

test("a service trusts the peers of every name that routes to it", async () => {
  const cluster = await TestCluster.open();
  for (const peer of ["east", "west", "north"]) await cluster.link(peer);
  await cluster.write({ Kind: "service-resolver", Name: "store", Redirect: { Service: "web" } });
  await cluster.write(exporting({ web: ["west"], store: ["east"], db: ["north"] }));
  const trusted = (service: string): readonly string[] =>
    trustBundlesFor(cluster.store, { service, datacenter }).value.map(({ PeerName }) => PeerName);
  // `store` redirects to `web`, so its own instances get no traffic.
  expect([trusted("web"), trusted("store"), trusted("db")]).toEqual([["east", "west"], [], ["north"]]);
});

test("without exports, trust bundles do not depend on other entries", async () => {
  const cluster = await TestCluster.open();
  const topics = (): ReadonlySet<string> => {
    const watch = new WatchSet();
    trustBundlesFor(cluster.store.recording(watch), { service: "web", datacenter });
    return watch.topics;
  };
  const routing = configEntries.indexTopic("byTarget", "web");
  expect(topics()).not.toContain(routing);
  expect(topics()).not.toContain(configEntries.topic);
  await cluster.write(exporting({ web: ["west"] }));
  expect(topics()).toContain(routing);
});
