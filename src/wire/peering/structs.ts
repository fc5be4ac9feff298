/**
 * Peering structs used in snapshot records, Raft log commands and messages between clusters.
 *
 * All are encoded as protobuf with the field numbers given here. Source: Consul's private/pbpeering messages (1.16).
 */
import { Locality } from "../definitions/service.ts";
import type { Infer } from "../schema/codec.ts";
import { list, map, ptr } from "../schema/collections.ts";
import { int, str, uint } from "../schema/scalars.ts";
import { field, struct } from "../schema/struct.ts";
import { time } from "../schema/time.ts";

const at = (proto: number): { readonly proto: number } => ({ proto });

/** Location of a peer cluster. */
export const RemoteInfo = struct("RemoteInfo", {
  Partition: field(str, at(1)),
  Datacenter: field(str, at(2)),
  Locality: field(ptr(Locality), at(3)),
});
export type RemoteInfo = Infer<typeof RemoteInfo>;

/** Status of a peering stream. Known only to the server that holds the stream, and never stored. */
export const StreamStatus = struct("StreamStatus", {
  ImportedServices: field(list(str), at(1)),
  ExportedServices: field(list(str), at(2)),
  LastHeartbeat: field(time, at(3)),
  LastReceive: field(time, at(4)),
  LastSend: field(time, at(5)),
  /** Cause of the current disconnection. A Proconsul extension. */
  LastError: field(str, { ...at(100), omitEmptyWire: true }),
});
export type StreamStatus = Infer<typeof StreamStatus>;

/** A peering. Only the dialer, which received the token, has server addresses. */
export const Peering = struct("Peering", {
  ID: field(str, at(1)),
  Name: field(str, at(2)),
  Partition: field(str, at(3)),
  DeletedAt: field(time, at(4)),
  Meta: field(map(str), at(5)),
  /** One of `peeringState` of `domain/peering-state.ts`. */
  State: field(int, at(6)),
  /** The peer's ID for this peering; "" on the acceptor. */
  PeerID: field(str, at(7)),
  PeerCAPems: field(list(str), at(8)),
  PeerServerName: field(str, at(9)),
  PeerServerAddresses: field(list(str), at(10)),
  StreamStatus: field(ptr(StreamStatus), at(13)),
  CreateIndex: field(uint, at(11)),
  ModifyIndex: field(uint, at(12)),
  Remote: field(ptr(RemoteInfo), at(17)),
  /** Addresses set explicitly in the token; they take precedence. */
  ManualServerAddresses: field(list(str), at(18)),
});
export type Peering = Infer<typeof Peering>;

/** Trust domain and CA roots of a peer cluster. */
export const PeeringTrustBundle = struct("PeeringTrustBundle", {
  TrustDomain: field(str, at(1)),
  PeerName: field(str, at(2)),
  Partition: field(str, at(3)),
  RootPEMs: field(list(str), at(4)),
  ExportedPartition: field(str, at(5)),
  CreateIndex: field(uint, at(6)),
  ModifyIndex: field(uint, at(7)),
});
export type PeeringTrustBundle = Infer<typeof PeeringTrustBundle>;

/** Secrets that authenticate a peering. */
export const PeeringSecrets = struct("PeeringSecrets", {
  PeerID: field(str, at(1)),
  /** Secret of a token that has not been used yet. */
  Establishment: field(ptr(struct("PeeringSecrets_Establishment", { SecretID: str })), at(2)),
  Stream: field(
    ptr(
      struct("PeeringSecrets_Stream", {
        ActiveSecretID: str,
        /** Issued in exchange for a token. Becomes active when a stream first presents it. */
        PendingSecretID: str,
      }),
    ),
    at(3),
  ),
});
export type PeeringSecrets = Infer<typeof PeeringSecrets>;

/** Updates a peering's secrets; exactly one of the last four fields is set. Body of log command 40. */
export const SecretsWriteRequest = struct("SecretsWriteRequest", {
  PeerID: field(str, at(1)),
  GenerateToken: field(ptr(struct("GenerateTokenRequest", { EstablishmentSecret: str })), at(2)),
  ExchangeSecret: field(
    ptr(struct("ExchangeSecretRequest", { EstablishmentSecret: str, PendingStreamSecret: str })),
    at(3),
  ),
  PromotePending: field(ptr(struct("PromotePendingRequest", { ActiveStreamSecret: str })), at(4)),
  Establish: field(ptr(struct("EstablishRequest", { ActiveStreamSecret: str })), at(5)),
});
export type SecretsWriteRequest = Infer<typeof SecretsWriteRequest>;

/** Body of log command 35. */
export const PeeringWriteRequest = struct("PeeringWriteRequest", {
  Peering: field(ptr(Peering), at(1)),
  SecretsRequest: field(ptr(SecretsWriteRequest), at(2)),
  Meta: field(map(str), at(3)),
});
export type PeeringWriteRequest = Infer<typeof PeeringWriteRequest>;

/** Names a peering or its trust bundle. Body of log commands 36 and 39, and of reads. */
export const PeeringNameRequest = struct("PeeringNameRequest", {
  Name: field(str, at(1)),
  Partition: field(str, at(2)),
});
export type PeeringNameRequest = Infer<typeof PeeringNameRequest>;

/** Body of log command 37. */
export const PeeringTerminateRequest = struct("PeeringTerminateByIDRequest", { ID: field(str, at(1)) });
export type PeeringTerminateRequest = Infer<typeof PeeringTerminateRequest>;

/** Body of log command 38. */
export const TrustBundleWriteRequest = struct("PeeringTrustBundleWriteRequest", {
  PeeringTrustBundle: field(ptr(PeeringTrustBundle), at(1)),
});
export type TrustBundleWriteRequest = Infer<typeof TrustBundleWriteRequest>;
