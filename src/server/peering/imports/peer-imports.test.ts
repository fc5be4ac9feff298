import { describe, expect, test } from "bun:test";
import { completeWork } from "../../../lib/async/sliced-work.ts";
import { namespaceCommand } from "../../../fsm/namespaces/namespace-command.ts";
import { peeringWrite } from "../../../fsm/peering/peering-commands.ts";
import { propose } from "../../../fsm/propose.ts";
import { peeringState } from "../../../domain/peering-state.ts";
import { stateMachine } from "../../../fsm/state-machine.ts";
import { joinBytes } from "../../../lib/bytes/join-bytes.ts";
import { silentLog } from "../../../lib/log.ts";
import { ManualClock } from "../../../lib/testing/manual-clock.ts";
import { rejection } from "../../../lib/testing/rejection.ts";
import { testCertificates } from "../../../runtime/testing/certificates.ts";
import { collectServices } from "../../../state/catalog/reads.ts";
import { getPeering, getTrustBundle } from "../../../state/peering/peerings.ts";
import type { Scope } from "../../../state/store/scope.ts";
import { StateStore } from "../../../state/store/store.ts";
import { NodeService } from "../../../wire/definitions/service.ts";
import { Namespace } from "../../../wire/namespaces/structs.ts";
import {
  ExportedServiceList,
  exportedServiceMessage,
  resourceUrl,
  ServerAddresses,
} from "../../../wire/peering/stream.ts";
import { PeeringTrustBundle, PeeringWriteRequest, type Peering } from "../../../wire/peering/structs.ts";
import { structMessage } from "../../../wire/protobuf/struct-message.ts";
import { HealthCheck, Node, type CheckServiceNode } from "../../../wire/structs/catalog.ts";
import { TestCluster } from "../testing/kit.ts";
import { openPeerImports } from "./peer-imports.ts";
import { nodes, services as serviceTable, checks } from "../../../state/catalog/tables.ts";
import { listInstances } from "../../../state/catalog/testing/instances.ts";

const roots = [1, 2].map(() => testCertificates([]).authority.cert);
const [root = "", otherRoot = ""] = roots;

interface World {
  readonly cluster: TestCluster;
  readonly link: Peering;
  begin(): void;
  /** Number of Raft commands so far. */
  commandCount(): number;
  services(name: string, nodes: readonly CheckServiceNode[]): Promise<void>;
  list(...names: string[]): Promise<void>;
  trust(given: Partial<PeeringTrustBundle>, from?: Peering): Promise<void>;
  addresses(...addresses: string[]): Promise<void>;
  /** Ids of all imported instances. */
  imported(): readonly string[];
}

async function open(): Promise<World> {
  const cluster = await TestCluster.open();
  const { store, consensus } = cluster;
  const peering = await cluster.link("west");
  const { put, begin } = openPeerImports({ log: silentLog, store, consensus, clock: new ManualClock() });
  return {
    cluster,
    begin: () => begin(peering),
    link: peering,
    commandCount: () => consensus.status().lastIndex,
    services: (id, Nodes) =>
      put(peering, { url: resourceUrl.service, id, message: exportedServiceMessage.encode({ Nodes }) }),
    list: (...Services) =>
      put(peering, {
        url: resourceUrl.serviceList,
        id: "exported-service-list",
        message: structMessage(ExportedServiceList).encode({ Services }),
      }),
    trust: (given, from = peering) =>
      put(from, {
        url: resourceUrl.trustBundle,
        id: "roots",
        message: structMessage(PeeringTrustBundle).encode(PeeringTrustBundle.make(given)),
      }),
    addresses: (...Addresses) =>
      put(peering, {
        url: resourceUrl.serverAddresses,
        id: "server-addrs",
        message: structMessage(ServerAddresses).encode({ Addresses }),
      }),
    imported: () => listInstances(store.peer("west")).map(({ row }) => row.ID),
  };
}

interface Given {
  readonly node?: Partial<Node>;
  readonly service?: Partial<NodeService>;
  readonly check?: Partial<HealthCheck>;
}

function instance(id: string, { node, service, check }: Given = {}): CheckServiceNode {
  const Service = NodeService.make({ ID: id, Service: "web", Port: 80, ...service });
  return {
    Node: Node.make({ Node: `node-of-${id}`, Address: "10.0.0.1", Datacenter: "far", ...node }),
    Service,
    Checks: [
      HealthCheck.make({
        Node: node?.Node ?? `node-of-${id}`,
        CheckID: `${id}:overall-check`,
        Status: "passing",
        ServiceID: Service.ID,
        ...check,
      }),
    ],
  };
}

test("a thousand instances take few commands, and none if sent again", async () => {
  const { services, commandCount, imported } = await open();
  const before = commandCount();
  const thousand = Array.from({ length: 1_000 }, (_, at) => instance(`web-${at}`));
  await services("web", thousand);
  expect(imported()).toHaveLength(1_000);
  expect(commandCount() - before).toBeLessThanOrEqual(12);
  const after = commandCount();
  await services("web", thousand);
  expect(commandCount()).toBe(after);
  await services("web", thousand.slice(1));
  expect([commandCount() - after, imported().length]).toEqual([1, 999]);
}, 30_000);

test("concurrently received services are batched", async () => {
  const { services, commandCount, cluster } = await open();
  const before = commandCount();
  await Promise.all(
    Array.from({ length: 50 }, (_, at) =>
      services(`s${at}`, [instance(`s${at}`, { service: { Service: `s${at}` } })]),
    ),
  );
  expect(commandCount() - before).toBe(1);
  const rows = cluster.store.peer("west");
  expect(Object.keys(completeWork(collectServices(rows, null)))).toHaveLength(50);
});

test("imported rows carry the peer name, and unknown check statuses become critical", async () => {
  const { services, cluster } = await open();
  const node = { Node: "n1", Address: "", Meta: { rack: "7" } };
  await services("web", [instance("web", { node, check: { Status: "maintenance" } })]);
  const west = cluster.store.peer("west");
  expect(nodes.all(west)).toMatchObject([{ ...node, PeerName: "west", Datacenter: "far" }]);
  expect(serviceTable.all(west).map(({ row }) => row)).toMatchObject([{ PeerName: "west" }]);
  expect(checks.all(west)).toMatchObject([{ PeerName: "west", Status: "critical" }]);
  expect(nodes.scan(cluster.store).size).toBe(0);
});

test("unlisted services are removed, except proxies sent on the current stream", async () => {
  const { begin, services, list, imported } = await open();
  const importService = (name: string): Promise<void> =>
    services(name, [instance(name, { service: { Service: name } })]);
  for (const name of ["web", "web-sidecar-proxy", "db", "db-sidecar-proxy"]) await importService(name);
  await list("WEB", "soon");
  expect(imported()).toEqual(["db-sidecar-proxy", "web", "web-sidecar-proxy"]);
  begin();
  await importService("web-sidecar-proxy");
  await list();
  expect(imported()).toEqual(["web-sidecar-proxy"]);
  await services("web-sidecar-proxy", []);
  expect(imported()).toEqual([]);
});

test.each<[string, Given, string]>([
  [
    "of another service",
    { service: { Service: "db" } },
    'an instance of "db" was sent as an instance of "web"',
  ],
  ["without a node", { node: { Node: "" } }, "Must provide node"],
  ["with an id that is none", { node: { ID: "x" } }, "Bad node ID: uuid string is wrong length"],
  ["with metadata for the servers", { service: { Meta: { "consul-x": "" } } }, "reserved"],
  ["with a check of another", { check: { ServiceID: "db" } }, 'a check of "db" was sent with "bad"'],
  ["with a NUL in a name", { node: { Node: "a\0b" } }, "a name has a NUL character"],
  ["that comes twice", { node: { Node: "NODE-OF-good" }, service: { ID: "good" } }, "is duplicated"],
])("an instance %s is rejected with its whole resource", async (_, given, reason) => {
  const { services, commandCount, imported } = await open();
  await services("web", [instance("old")]);
  const before = commandCount();
  const refused = services("web", [instance("good"), instance("bad", given)]);
  expect(await rejection(refused)).toThrow(reason);
  expect([commandCount(), imported()]).toEqual([before, ["old"]]);
});

test("a deleted peering imports nothing", async () => {
  const { services, link: peering, cluster } = await open();
  const deleted = { ...peering, State: peeringState.deleting, DeletedAt: 5 };
  await propose(cluster.consensus, peeringWrite, PeeringWriteRequest.make({ Peering: deleted }));
  expect(await rejection(services("web", [instance("web")]))).toThrow(
    'the peering with "west" no longer exists',
  );
});

describe("a trust bundle", () => {
  test("is written only when it changes", async () => {
    const { trust, commandCount, cluster } = await open();
    await trust({ TrustDomain: "west.consul", RootPEMs: [root] });
    const before = commandCount();
    await trust({ TrustDomain: "west.consul", RootPEMs: [`\n${root}`] });
    expect(commandCount()).toBe(before);
    await trust({ TrustDomain: "west.consul", RootPEMs: [root, otherRoot] });
    expect(getTrustBundle(cluster.store, "west").value).toMatchObject({
      PeerName: "west",
      RootPEMs: [root, otherRoot],
    });
  });

  test.each([
    ["no domain", { TrustDomain: "", RootPEMs: [root] }, "no usable trust domain"],
    ["a pattern", { TrustDomain: ".*", RootPEMs: [root] }, "no usable trust domain"],
    ["no roots", { TrustDomain: "x.consul" }, "no root certificates"],
    ["a damaged root", { TrustDomain: "x.consul", RootPEMs: [root, "pem"] }, "no PEM-encoded data found"],
    [
      "the domain of this cluster",
      { TrustDomain: "11111111-2222-4333-8444-555555555555.CONSUL", RootPEMs: [otherRoot] },
      "belongs to this cluster, with other roots",
    ],
    [
      "the domain of another peer",
      { TrustDomain: "east.consul", RootPEMs: [otherRoot] },
      'belongs to the peer "east", with other roots',
    ],
  ])("is refused with %s", async (_, bundle, reason) => {
    const { trust, commandCount, cluster } = await open();
    await cluster.trust(root);
    await trust({ TrustDomain: "east.consul", RootPEMs: [root] }, await cluster.link("east"));
    const before = commandCount();
    expect(await rejection(trust(bundle))).toThrow(reason);
    expect(commandCount()).toBe(before);
  });

  test("may be shared by two peerings with the same cluster", async () => {
    const { trust, cluster } = await open();
    await trust({ TrustDomain: "x.consul", RootPEMs: [root] });
    await trust({ TrustDomain: "x.consul", RootPEMs: [root] }, await cluster.link("again"));
  });
});

describe("addresses of the peer's servers", () => {
  test("are accepted only on the dialing side, and must be valid", async () => {
    const { addresses, link: peering, cluster, commandCount } = await open();
    const { store, consensus } = cluster;
    expect(await rejection(addresses("10.0.0.1:8503"))).toThrow("does not dial the peer");
    const Peering = { ...peering, ID: "dialing", Name: "north", PeerServerAddresses: ["10.0.0.1:8503"] };
    await propose(cluster.consensus, peeringWrite, PeeringWriteRequest.make({ Peering }));
    const { put } = openPeerImports({ log: silentLog, store, consensus, clock: new ManualClock() });
    const importService = (...Addresses: string[]): Promise<void> =>
      put(Peering, {
        url: resourceUrl.serverAddresses,
        id: "server-addrs",
        message: structMessage(ServerAddresses).encode({ Addresses }),
      });
    const before = commandCount();
    await importService("10.0.0.1:8503");
    expect(await rejection(importService())).toThrow("no server addresses");
    expect(await rejection(importService("10.0.0.2"))).toThrow('"10.0.0.2" is not a valid server address');
    expect(commandCount()).toBe(before);
    await importService("10.0.0.2:8503", "[::1]:8503");
    expect(getPeering(cluster.store, "north").value?.PeerServerAddresses).toEqual([
      "10.0.0.2:8503",
      "[::1]:8503",
    ]);
  });
});

test("namespaces share an imported node, also after a snapshot, until the last instance on it is gone", async () => {
  const { cluster, services, list } = await open();
  const { store, consensus } = cluster;
  await propose(consensus, namespaceCommand, {
    Op: "upsert",
    Namespace: Namespace.make({ Name: "a" }),
    Policy: null,
  });
  const names = ["web", "a/web", "default/a/web"];
  for (const ID of names) {
    await services(ID, [
      { Node: Node.make({ Node: "n" }), Service: NodeService.make({ ID, Service: ID }), Checks: [] },
    ]);
  }
  const idsIn = (scope: Scope): unknown =>
    ["", "a"].map((one) => listInstances(scope.peer("west").in(one)).map(({ row }) => row.ID));
  const restored = new StateStore();
  stateMachine(restored).restore(joinBytes([...stateMachine(store).snapshot()]));
  expect(idsIn(restored)).toEqual([["a/web", "web"], ["web"]]);
  await list("default/a/web");
  expect(idsIn(store)).toEqual([[], ["web"]]);
  await list();
  expect(nodes.all(store.peer("west"))).toEqual([]);
});
