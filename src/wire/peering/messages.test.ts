import { expect, test } from "bun:test";
import { DecodeError } from "../../lib/errors.ts";
import { NodeService, Weights } from "../definitions/service.ts";
import { structMessage } from "../protobuf/struct-message.ts";
import { CheckServiceNode, HealthCheck, Node } from "../structs/catalog.ts";
import { exportedServiceMessage, ReplicationMessage } from "./stream.ts";
import { Peering, PeeringWriteRequest } from "./structs.ts";

const check = HealthCheck.make({
  Node: "n1",
  CheckID: "web:overall-check",
  Status: "passing",
  ServiceID: "web",
});
const service = NodeService.make({
  Kind: "connect-proxy",
  ID: "web-sidecar-proxy",
  Service: "web-sidecar-proxy",
  Tags: ["a", ""],
  TaggedAddresses: { wan: { Address: "192.0.2.1", Port: 443 } },
  Port: 8443,
  Weights: Weights.make({ Passing: 3, Warning: 1 }),
  Proxy: {
    ...NodeService.zero.Proxy,
    DestinationServiceName: "web",
    Config: { deep: { list: [1.5, true, null, "é"] }, protocol: "http" },
  },
  Connect: {
    Native: false,
    SidecarService: null,
    PeerMeta: { SNI: ["web.default.dc1.internal.x.consul"], SpiffeID: ["spiffe://x"], Protocol: "tcp" },
  },
});
const instance = CheckServiceNode.make({
  Node: Node.make({ Node: "n1", Address: "192.0.2.1", Meta: { "": "x" } }),
  Service: service,
  Checks: [check],
});

test("an exported instance round-trips", () => {
  const full = { Nodes: [instance] };
  expect(exportedServiceMessage.decode(exportedServiceMessage.encode(full))).toEqual(full);
  expect(exportedServiceMessage.decode(new Uint8Array())).toEqual({ Nodes: null });
});

test("a replication message holds one field", () => {
  const message = structMessage(ReplicationMessage);
  const heartbeat = ReplicationMessage.make({ Heartbeat: {} });
  expect(message.encode(heartbeat)).toEqual(Uint8Array.of(0x2a, 0));
  expect(message.decode(Uint8Array.of(0x2a, 0))).toEqual(heartbeat);
  expect(() => message.decode(Uint8Array.of(0x08, 1))).toThrow(DecodeError);
});

test("a peering round-trips through a Raft log command", () => {
  const peering = Peering.make({
    ID: "1fabcd52-1d46-49b0-b1d8-71559aee47f5",
    Name: "east",
    DeletedAt: Date.parse("2026-01-02T03:04:05.678Z"),
    State: 5,
    PeerServerAddresses: ["192.0.2.1:8503"],
    Remote: { Partition: "default", Datacenter: "dc2", Locality: null },
    ModifyIndex: 7,
  });
  const write = structMessage(PeeringWriteRequest);
  const request = PeeringWriteRequest.make({ Peering: peering });
  expect(write.decode(write.encode(request))).toEqual(request);
});
