/**
 * Messages of the peering stream, `StreamResources` on the gRPC port.
 *
 * The dialer opens the stream. Each side then subscribes to resource types by URL, receives the current resources and
 * all later changes, and acknowledges each by its nonce. Source: Consul's private/pbpeerstream messages (1.16).
 */
import { collectSliced, type SlicedWork } from "../../lib/async/sliced-work.ts";
import { decodeProto } from "../protobuf/decode.ts";
import { protoList, protoMessage, bytesOf } from "../protobuf/message.ts";
import type { Infer } from "../schema/codec.ts";
import { list, ptr } from "../schema/collections.ts";
import { bytes, int, str } from "../schema/scalars.ts";
import { field, struct } from "../schema/struct.ts";
import { protoInstance } from "../subscribe/check-service-node.ts";
import { structMessage, type StructMessage } from "../protobuf/struct-message.ts";
import { CheckServiceNode } from "../structs/catalog.ts";
import { RemoteInfo } from "./structs.ts";

const serviceName = "hashicorp.consul.internal.peerstream.PeerStreamService";
export const peerStreamService = serviceName;
export const streamResourcesPath = `/${serviceName}/StreamResources`;
export const exchangeSecretPath = `/${serviceName}/ExchangeSecret`;

/** Type URLs of the replicated resources. */
export const resourceUrl = {
  /** `ExportedServiceList`: names of the exported services. */
  serviceList: "type.googleapis.com/hashicorp.consul.internal.peerstream.ExportedServiceList",
  /** `ExportedService`: all instances of one exported service. */
  service: "type.googleapis.com/hashicorp.consul.internal.peerstream.ExportedService",
  /** `PeeringTrustBundle` of `structs.ts`. */
  trustBundle: "type.googleapis.com/hashicorp.consul.internal.peering.PeeringTrustBundle",
  /** `ServerAddresses`. */
  serverAddresses: "type.googleapis.com/hashicorp.consul.internal.peering.PeeringServerAddresses",
} as const;

/** The only operation: replaces the resource with the same ID. */
export const upsertOperation = 1;

const Any = struct("Any", { TypeURL: str, Value: bytes });
/** google.rpc.Status. */
const Status = struct("Status", { Code: int, Message: str });
/** google.rpc.Status with details, as attached to a failed call. */
export const StatusWithDetails = struct("Status", { Code: int, Message: str, Details: list(Any) });
const Nothing = struct("Nothing", {});

/** Distinguishes a cluster from its restored copies. A Proconsul extension, which other peers skip. */
const DialerInfo = struct("DialerInfo", {
  ClusterID: str,
  /** The clusters beside whose streams this dialer was refused. */
  YieldsTo: list(str),
});
export type DialerInfo = Infer<typeof DialerInfo>;

/** Exactly one field is set. */
export const ReplicationMessage = struct("ReplicationMessage", {
  /** The dialer's first message. */
  Open: ptr(
    struct("Open", {
      PeerID: field(str, { proto: 1 }),
      StreamSecretID: field(str, { proto: 2 }),
      Remote: field(ptr(RemoteInfo), { proto: 3 }),
      Dialer: field(ptr(DialerInfo), { proto: 1000 }),
    }),
  ),
  /** Subscribes to a resource type or, with a nonce, ACKs or NACKs a response. */
  Request: ptr(
    struct("Request", {
      PeerID: field(str, { proto: 1 }),
      ResponseNonce: field(str, { proto: 2 }),
      ResourceURL: field(str, { proto: 3 }),
      Error: field(ptr(Status), { proto: 5 }),
    }),
  ),
  Response: ptr(
    struct("Response", { Nonce: str, ResourceURL: str, ResourceID: str, Resource: ptr(Any), Operation: int }),
  ),
  /** The sender deleted the peering. */
  Terminated: ptr(Nothing),
  Heartbeat: ptr(Nothing),
});
export type ReplicationMessage = Infer<typeof ReplicationMessage>;

/** Leader hint in the error details from a follower. */
export const LeaderAddress = struct("LeaderAddress", { Address: str });
export const leaderAddressUrl = "type.googleapis.com/hashicorp.consul.internal.peerstream.LeaderAddress";

export const ExportedServiceList = struct("ExportedServiceList", { Services: list(str) });
export const ExportedService = struct("ExportedService", { Nodes: list(CheckServiceNode) });
export type ExportedService = Infer<typeof ExportedService>;
export const ServerAddresses = struct("PeeringServerAddresses", { Addresses: list(str) });

/** Protobuf encoding of `ExportedService`. Decoding drops the exporter's indexes. */
export const exportedServiceMessage: StructMessage<ExportedService> = {
  ...structMessage(ExportedService),
  encode: protoMessage({ Nodes: [1, protoList(protoInstance)] }).encode,
};

/** An instance takes some tens of microseconds to convert. */
export const instancesPerYield = 32;

const instanceMessage = structMessage(CheckServiceNode);

/** Decodes the `Nodes` of an `ExportedService` in steps. Throws `DecodeError`. */
export function decodeExportedInstances(message: Uint8Array): SlicedWork<readonly CheckServiceNode[]> {
  return collectSliced(
    decodeProto(message),
    (one) => (one.fieldNumber === 1 ? instanceMessage.decode(bytesOf(one)) : undefined),
    instancesPerYield,
  );
}
