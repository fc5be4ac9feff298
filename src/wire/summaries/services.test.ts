import { expect, test } from "bun:test";
import { NodeService } from "../definitions/service.ts";
import type { JsonObject } from "../schema/codec.ts";
import { fromJsonValue } from "../schema/struct.ts";
import { CheckServiceNode, HealthCheck, Node } from "../structs/catalog.ts";
import { serviceState } from "./services.ts";
import { completeWork } from "../../lib/async/sliced-work.ts";
import { serviceStates } from "./testing/service-states.ts";

const instanceOf = (service: JsonObject): CheckServiceNode =>
  CheckServiceNode.make({
    Node: Node.make({ Node: "n1", Datacenter: "dc1" }),
    Service: fromJsonValue(NodeService, service),
  });

test("a summary has the lowest ports and the AI roles of its instances", () => {
  const instances = [
    instanceOf({
      Service: "web",
      Ports: [{ Name: "http", Port: 80, Default: true }],
      AI: { Role: "mcp-server" },
    }),
    ...Array.from({ length: 20 }, (_, at) => instanceOf({ Service: "web", Port: 110 - (at % 10) })),
  ];
  expect(completeWork(serviceState("web", instances))).toMatchObject({
    Ports: [80, 101, 102, 103, 104, 105, 106, 107],
    AIRoles: ["mcp-server"],
  });
});

test("a summary has the distinct upstreams of its proxies, in the list and in the stream", () => {
  const Upstreams = [
    { DestinationName: "db", Datacenter: "dc1" },
    { DestinationName: "db" },
    { DestinationName: "db", Datacenter: "dc2" },
    { DestinationName: "api", DestinationPeer: "east" },
    { DestinationName: "nearest", DestinationType: "prepared_query" },
  ];
  const Proxy = { DestinationServiceName: "web", Upstreams };
  const instances = [instanceOf({ Kind: "connect-proxy", Service: "web-proxy", Proxy })];
  const summary = completeWork(serviceState("web", instances));
  expect(summary.Upstreams).toEqual([
    { Name: "api", Peer: "east", Datacenter: "" },
    { Name: "db", Peer: "", Datacenter: "" },
    { Name: "db", Peer: "", Datacenter: "dc2" },
  ]);
  expect(serviceStates(instances)[0]).toEqual(summary);
});

test("a slash in a name does not change its place in the list", () => {
  const instances = ["web", "z/a", "b", "a/b"].map((Service) => instanceOf({ Service }));
  expect(serviceStates(instances).map(({ Name }) => Name)).toEqual(["a/b", "b", "web", "z/a"]);
});

test("a NUL in a name does not make the rest a peer", () => {
  const imported = { ...instanceOf({ Service: "web" }), Node: Node.make({ Node: "n1", PeerName: "x" }) };
  expect(serviceStates([instanceOf({ Service: "web\0x" }), imported])).toMatchObject([
    { Name: "web", PeerName: "x", InstanceCount: 1 },
    { Name: "web\0x", PeerName: "", InstanceCount: 1 },
  ]);
});

test("a NUL in a name merges neither upstreams nor the checks of nodes", () => {
  const Upstreams = [
    { DestinationName: "a\0b", DestinationPeer: "c" },
    { DestinationName: "a", DestinationPeer: "b\0c" },
  ];
  const proxy = instanceOf({ Kind: "connect-proxy", Proxy: { DestinationServiceName: "web", Upstreams } });
  const on = (node: string, CheckID: string): CheckServiceNode => ({
    ...proxy,
    Node: Node.make({ Node: node }),
    Checks: [HealthCheck.make({ CheckID, Status: "passing" })],
  });
  const summary = completeWork(serviceState("web", [on("a\0b", "c"), on("a", "b\0c")]));
  expect([summary.Upstreams?.length, summary.ChecksPassing]).toEqual([2, 2]);
});
