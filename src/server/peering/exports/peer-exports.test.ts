import { expect, test } from "bun:test";
import { silentLog } from "../../../lib/log.ts";
import { ManualClock, settled } from "../../../lib/testing/manual-clock.ts";
import { testCertificates } from "../../../runtime/testing/certificates.ts";
import {
  ExportedServiceList,
  exportedServiceMessage,
  resourceUrl,
  ServerAddresses,
} from "../../../wire/peering/stream.ts";
import { PeeringTrustBundle } from "../../../wire/peering/structs.ts";
import { structMessage } from "../../../wire/protobuf/struct-message.ts";
import { proxyOf, TestCluster } from "../testing/kit.ts";
import { openPeerExports } from "./peer-exports.ts";

/** Collects summaries of one resource type sent to a peer. */
async function listen(
  cluster: TestCluster,
  url: string,
  isMeshOff = false,
): Promise<{ told(): Promise<readonly string[]> }> {
  const settings = { datacenter: "dc1" };
  const exports = openPeerExports({
    store: cluster.store,
    clock: new ManualClock(),
    log: silentLog,
    settings,
    isMeshOff,
  });
  const peering = await cluster.link("east");
  let received: string[] = [];
  void (async () => {
    for await (const { id, message } of exports.follow(peering, url, new AbortController().signal)) {
      received.push(`${id}: ${inShort(url, message)}`);
    }
  })();
  return {
    told: async () => {
      await settled();
      const updates = received;
      received = [];
      return updates;
    },
  };
}

function inShort(url: string, message: Uint8Array): string {
  switch (url) {
    case resourceUrl.serviceList:
      return (structMessage(ExportedServiceList).decode(message).Services ?? []).join();
    case resourceUrl.service:
      return (exportedServiceMessage.decode(message).Nodes ?? [])
        .map(({ Node, Service }) => `${Node?.Node}:${Service?.Port}`)
        .join();
    case resourceUrl.serverAddresses:
      return (structMessage(ServerAddresses).decode(message).Addresses ?? []).join();
    default: {
      const { TrustDomain, RootPEMs } = structMessage(PeeringTrustBundle).decode(message);
      return `${TrustDomain} ${(RootPEMs ?? []).map((pem) => names.get(pem)).join()}`;
    }
  }
}

const names = new Map(["old", "new"].map((name) => [testCertificates([]).authority.cert, name]));
const [oldRoot = "", newRoot = ""] = names.keys();

const exported = (...Names: readonly string[]) => ({
  Kind: "exported-services",
  Name: "default",
  Services: Names.map((Name) => ({ Name, Consumers: [{ Peer: "east" }] })),
});

test("a peer receives the CA roots once they exist and when they change", async () => {
  const cluster = await TestCluster.open();
  const { told: updates } = await listen(cluster, resourceUrl.trustBundle);
  expect(await updates()).toEqual([]);
  await cluster.trust(oldRoot);
  expect(await updates()).toEqual(["roots: 11111111-2222-4333-8444-555555555555.consul old"]);
  await cluster.trust(newRoot, oldRoot);
  expect(await updates()).toEqual(["roots: 11111111-2222-4333-8444-555555555555.consul new,old"]);
});

test.each([
  [resourceUrl.trustBundle, []],
  [resourceUrl.service, [expect.stringMatching(/^web: .+:80$/), "web-sidecar-proxy: "]],
])("with the mesh off, a peer receives only plain instances: %s", async (url, expected) => {
  const cluster = await TestCluster.open();
  await cluster.trust(oldRoot);
  await cluster.serve("gateway", { Kind: "mesh-gateway", Port: 8443 });
  await cluster.serve("web", { Port: 80 });
  await cluster.write({ Kind: "service-resolver", Name: "web" });
  await cluster.write(exported("web"));
  const { told } = await listen(cluster, url, true);
  expect(await told()).toEqual(expected);
});

test("a peer receives the server addresses, or those of the mesh gateways", async () => {
  const cluster = await TestCluster.open();
  const { told: updates } = await listen(cluster, resourceUrl.serverAddresses);
  await cluster.serve("consul", { Meta: { grpc_tls_port: "8503" } });
  expect(await updates()).toEqual(["server-addrs: 10.0.0.1:8503"]);
  await cluster.write({ Kind: "mesh", Peering: { PeerThroughMeshGateways: true } });
  expect(await updates()).toEqual([]);
  await cluster.serve("gateway", { Kind: "mesh-gateway", Port: 8443 });
  expect(await updates()).toEqual(["server-addrs: 10.0.0.1:8443"]);
});

test("a peer receives an exported service, and its proxies while there are mesh gateways", async () => {
  const cluster = await TestCluster.open();
  await cluster.serve("web");
  await cluster.serve("web-sidecar-proxy", proxyOf("web"));
  const { told: updates } = await listen(cluster, resourceUrl.service);
  expect(await updates()).toEqual([]);
  await cluster.write(exported("web"));
  expect(await updates()).toEqual(["web: n1:80", "web-sidecar-proxy: "]);
  await cluster.serve("gateway", { Kind: "mesh-gateway", Port: 8443 });
  expect(await updates()).toEqual(["web-sidecar-proxy: n1:8443"]);
  await cluster.serve("db");
  expect(await updates()).toEqual([]);
  await cluster.deregister({ Node: "n1", ServiceID: "gateway" });
  expect(await updates()).toEqual(["web-sidecar-proxy: "]);
  await cluster.write(exported("db"));
  expect(await updates()).toEqual(["db: n1:80", "db-sidecar-proxy: ", "web: "]);
});

test("a peer receives the service list, even if it is empty", async () => {
  const cluster = await TestCluster.open();
  const { told: updates } = await listen(cluster, resourceUrl.serviceList);
  expect(await updates()).toEqual(["exported-service-list: "]);
  await cluster.write(exported("web", "db"));
  expect(await updates()).toEqual(["exported-service-list: db,web"]);
});
