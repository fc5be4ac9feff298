import { describe, expect, test } from "bun:test";
import type { Access } from "../../acl/access.ts";
import type { Authorizer } from "../../acl/authorizer.ts";
import { mayOnly, testAccess } from "../../acl/testing/kit.ts";
import { settled } from "../../lib/testing/manual-clock.ts";
import { rejection } from "../../lib/testing/rejection.ts";
import { ensureNode } from "../../state/testing/at-once.ts";
import { StateStore } from "../../state/store/store.ts";
import { virtualIpsKey } from "../../state/mesh/virtual-ips.ts";
import { NodeService } from "../../wire/definitions/service.ts";
import {
  catalogServiceList,
  internalExportedServices,
  internalExportedToPeer,
  internalPeeredUpstreams,
} from "../../wire/rpc/mesh-methods.ts";
import { Node } from "../../wire/structs/catalog.ts";
import { DCSpecificRequest } from "../../wire/structs/common.ts";
import { ServiceDumpRequest } from "../../wire/structs/dump.ts";
import { proxyOf, TestCluster } from "../peering/testing/kit.ts";
import { Server } from "../server.ts";
import { InstantConsensus, testContext } from "../testing/kit.ts";
import { meshListEndpoints } from "./mesh-lists.ts";
import { ensureService } from "../../state/catalog/services.ts";
import { stateMachine } from "../../fsm/state-machine.ts";
import { setSystemMetadata } from "../../state/cluster/system-metadata.ts";

const store = new StateStore();
const context = testContext(store, new InstantConsensus(stateMachine(store)));
ensureNode(store, 1, Node.make({ Node: "n1", Address: "10.0.0.1" }));
for (const name of ["web", "db", "web-proxy"]) {
  ensureService(store, 1, "n1", NodeService.make({ ID: name, Service: name }));
}
store.commit();
const request = DCSpecificRequest.make({ Datacenter: "dc1", Token: "t" });

test("the service list contains all names visible to the caller", async () => {
  const all = await new Server(context, meshListEndpoints).call(catalogServiceList, request);
  expect(all.Services).toEqual([{ Name: "db" }, { Name: "web" }, { Name: "web-proxy" }]);
  const access = testAccess(() => mayOnly((right, name) => right !== "service:read" || name === "db"));
  const server = new Server({ ...context, access }, meshListEndpoints);
  expect((await server.call(catalogServiceList, request)).Services).toEqual([{ Name: "db" }]);
});

test("without peers the lists are empty, and blocking queries wait", async () => {
  const server = new Server(context, meshListEndpoints);
  expect(await server.call(internalExportedServices, request)).toMatchObject({ Services: {}, Index: 1 });
  expect(await server.call(internalPeeredUpstreams, request)).toMatchObject({ Services: [], Index: 1 });
  let hasResponse = false;
  void server
    .call(internalPeeredUpstreams, { ...request, MinQueryIndex: 1 })
    .then(() => (hasResponse = true));
  await settled();
  expect(hasResponse).toBe(false);
});

describe("with peers", () => {
  async function peeredCluster(
    access?: Access,
  ): Promise<{ readonly cluster: TestCluster; readonly server: Server }> {
    const cluster = await TestCluster.open();
    for (const name of ["east", "west"]) await cluster.link(name);
    for (const name of ["web", "db", "cache"]) await cluster.serve(name);
    const Consumers = [{ Peer: "east" }];
    await cluster.write({
      Kind: "exported-services",
      Name: "default",
      Services: [
        { Name: "web", Consumers },
        { Name: "db", Consumers: [...Consumers, { Peer: "west" }] },
      ],
    });
    const local = { ...testContext(cluster.store, cluster.consensus), ...(access && { access }) };
    return { cluster, server: new Server(local, meshListEndpoints) };
  }
  const toPeer = (PeerName: string, more: Partial<ServiceDumpRequest> = {}): ServiceDumpRequest =>
    ServiceDumpRequest.make({ Datacenter: "dc1", Token: "t", PeerName, ...more });
  const all = [{ Name: "db" }, { Name: "web" }];

  test("exported services are listed per peer", async () => {
    const { server } = await peeredCluster();
    const { Services } = await server.call(internalExportedServices, request);
    expect(Services).toEqual({ east: all, west: [{ Name: "db" }] });
    expect((await server.call(internalExportedToPeer, toPeer("East"))).Services).toEqual(all);
    expect((await server.call(internalExportedToPeer, toPeer("north"))).Services).toBeNull();
    expect(await rejection(server.call(internalExportedToPeer, toPeer("")))).toThrow("must provide PeerName");
  });

  test("a blocking query wakes only when the exports change", async () => {
    const { cluster, server } = await peeredCluster();
    const { Index: MinQueryIndex } = await server.call(internalExportedToPeer, toPeer("west"));
    let hasResponse = false;
    const waiting = server.call(internalExportedToPeer, toPeer("west", { MinQueryIndex }));
    void waiting.then(() => (hasResponse = true));
    await cluster.serve("other");
    await settled();
    expect(hasResponse).toBe(false);
    const Services = [{ Name: "web", Consumers: [{ Peer: "west" }] }];
    await cluster.write({ Kind: "exported-services", Name: "default", Services });
    expect((await waiting).Services).toEqual([{ Name: "web" }]);
  });

  test("exports are filtered by ACLs, except for callers with mesh:write", async () => {
    const only = mayOnly((right, name) => right === "service:read" && name === "web");
    const mesh = mayOnly((right) => right === "mesh:write");
    const seen = async (authorizer: Authorizer): Promise<unknown> => {
      const { server } = await peeredCluster(testAccess(() => authorizer));
      return (await server.call(internalExportedToPeer, toPeer("east"))).Services;
    };
    expect(await seen(only)).toEqual([{ Name: "web" }]);
    expect(await seen(mesh)).toEqual(all);
    const { server } = await peeredCluster(testAccess(() => only));
    const { Services } = await server.call(internalExportedServices, request);
    expect(Services).toEqual({ east: [{ Name: "web" }] });
  });

  test("imported mesh services are upstreams for any caller with service:write", async () => {
    const { cluster, server } = await peeredCluster();
    setSystemMetadata(cluster.store, 0, { Key: virtualIpsKey, Value: "true" });
    const Service = NodeService.make({
      ID: "api-proxy",
      Service: "api-proxy",
      ...proxyOf("api"),
      PeerName: "east",
    });
    await cluster.register({ PeerName: "east", Service });
    const { Services } = await server.call(internalPeeredUpstreams, request);
    expect(Services).toEqual([{ ServiceName: { Name: "api" }, Peer: "east" }]);
    const reader = testAccess(() => mayOnly((right) => right === "service:read"));
    const other = new Server({ ...server.context, access: reader }, meshListEndpoints);
    expect(await rejection(other.call(internalPeeredUpstreams, request))).toThrow(
      `lacks permission 'service:write' on "any service"`,
    );
  });
});
