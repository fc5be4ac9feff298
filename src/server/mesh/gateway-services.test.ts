import { completeWork } from "../../lib/async/sliced-work.ts";
import { expect, test } from "bun:test";
import { proposeConfigEntry } from "../../fsm/mesh/config-commands.ts";
import { ensureNode } from "../../state/testing/at-once.ts";
import { StateStore } from "../../state/store/store.ts";
import { NodeService } from "../../wire/definitions/service.ts";
import type { JsonObject } from "../../wire/schema/codec.ts";
import { Node } from "../../wire/structs/catalog.ts";
import { entryFromJson } from "../../wire/structs/config/from-json.ts";
import { gatewaysOfService, servicesOfGateway } from "./gateway-services.ts";
import { InstantConsensus } from "../testing/kit.ts";
import { ensureService } from "../../state/catalog/services.ts";
import { stateMachine } from "../../fsm/state-machine.ts";
import { qualify } from "../../domain/qualified-name.ts";

test("a gateway maps to its named services, and with * to all reachable ones", async () => {
  const store = new StateStore();
  const consensus = new InstantConsensus(stateMachine(store));
  const write = (json: JsonObject): Promise<boolean> =>
    proposeConfigEntry(consensus, { Datacenter: "dc1", Entry: entryFromJson(json), Op: "upsert", Token: "" });
  ensureNode(store, 1, Node.make({ Node: "n1", Address: "10.0.0.1" }));
  const service = (ID: string, more: Partial<NodeService> = {}): unknown =>
    ensureService(store, 2, "n1", NodeService.make({ ID, Service: ID, ...more }));
  service("db");
  service("web");
  for (const name of ["meshed", "raw"]) {
    service(name, { Connect: { Native: true, SidecarService: null, PeerMeta: null } });
  }
  service("shop-proxy", {
    Kind: "connect-proxy",
    Proxy: { ...NodeService.zero.Proxy, DestinationServiceName: "shop" },
  });
  for (const Name of ["meshed", "shop"]) await write({ Kind: "service-defaults", Name, Protocol: "http" });
  const Destination = { Addresses: ["maps.example"], Port: 443 };
  await write({ Kind: "service-defaults", Name: "maps", Protocol: "tcp", Destination });
  await write({
    Kind: "terminating-gateway",
    Name: "out",
    Services: [{ Name: "db", SNI: "x" }, { Name: "*" }],
  });
  const listener = (Port: number, service: JsonObject): JsonObject => ({
    Port,
    Protocol: "http",
    Services: [service],
  });
  const named = { Name: "meshed", Hosts: ["m.example"] };
  await write({
    Kind: "ingress-gateway",
    Name: "in",
    Listeners: [listener(443, named), listener(80, { Name: "*" })],
  });
  const behind = (gateway: string): readonly unknown[] =>
    completeWork(servicesOfGateway(store, gateway)).value;
  expect(behind("OUT")).toMatchObject([
    { Service: { Name: "db" }, SNI: "x", ServiceKind: "service", FromWildcard: false },
    { Service: { Name: "maps" }, ServiceKind: "destination", FromWildcard: true },
    { Service: { Name: "web" }, FromWildcard: true },
  ]);
  expect(behind("in")).toMatchObject([
    { Service: { Name: "meshed" }, Port: 80, FromWildcard: true },
    { Service: { Name: "meshed" }, Port: 443, Hosts: ["m.example"] },
    { Service: { Name: "shop" }, Port: 80, FromWildcard: true },
  ]);
  service("in", { Kind: "ingress-gateway" });
  service("out", { Kind: "terminating-gateway" });
  service("in-without-kind", { Service: "in" });
  service("out-without-kind", { Service: "out" });
  const before = (name: string, kind: string): readonly unknown[] =>
    gatewaysOfService(store, { service: name, kind }).value.map(({ Service }) => Service?.ID);
  expect(before("meshed", "ingress-gateway")).toEqual(["in", "in-without-kind"]);
  expect(before("db", "ingress-gateway")).toEqual([]);
  expect(before("db", "terminating-gateway")).toEqual(["out"]);
  expect(before("maps", "terminating-gateway")).toEqual(["out"]);
  expect(before("meshed", "terminating-gateway")).toEqual([]);
});

test("an unknown kind has no gateways", () => {
  expect(gatewaysOfService(new StateStore(), { kind: "", service: "web" }).value).toEqual([]);
});

test("in a namespace without gateways, the index ignores the entries of other namespaces", async () => {
  const store = new StateStore();
  const consensus = new InstantConsensus(stateMachine(store));
  const read = () => completeWork(servicesOfGateway(store, qualify("team", "out")));
  const before = read();
  for (const Name of ["a", "b"]) {
    const Entry = entryFromJson({ Kind: "terminating-gateway", Name });
    await proposeConfigEntry(consensus, { Datacenter: "dc1", Entry, Op: "upsert", Token: "" });
  }
  expect(read()).toEqual(before);
});
