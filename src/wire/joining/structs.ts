/** Structs that a joining machine exchanges with a server. Proconsul extensions. */
import type { Codec, Infer } from "../schema/codec.ts";
import { list } from "../schema/collections.ts";
import { bool, str, uint } from "../schema/scalars.ts";
import { struct } from "../schema/struct.ts";
import type { JoinRole as Role } from "../../domain/joining/invitation-text.ts";

export type JoinRole = Role;
export const JoinRole = str as Codec<JoinRole>;

export const DescribeRequest = struct("ClusterDescribeRequest", {});

export const ClusterDescription = struct("ClusterDescription", {
  /** PEM, one certificate each. */
  CAs: list(str),
  /** The server's wall clock. */
  TimeMs: uint,
  /** "" until the cluster has an ID. */
  ClusterID: str,
  LastIndex: uint,
});
export type ClusterDescription = Infer<typeof ClusterDescription>;

export const VerifyRequest = struct("ClusterVerifyRequest", {
  Node: str,
  AgentToken: str,
  DNSToken: str,
  /** SHA-256 of the primary key's base64 text, in hex. */
  GossipKeyHash: str,
});
export type VerifyRequest = Infer<typeof VerifyRequest>;

export const VerifyReply = struct("ClusterVerifyReply", {
  ClusterID: str,
  LastIndex: uint,
  HasLeader: bool,
  /** Without it, the remaining fields are empty. */
  HasAgentToken: bool,
  HasDNSToken: bool,
  HasGossipKey: bool,
  CAs: list(str),
  RetryJoin: list(str),
  ExternalLog: str,
});
export type VerifyReply = Infer<typeof VerifyReply>;

export const JoinRequest = struct("ClusterJoinRequest", {
  Datacenter: str,
  ID: str,
  Secret: str,
  Role: JoinRole,
  Node: str,
  NodeID: str,
  /** Random text of 32 to 256 characters, which the machine has saved. With it, a repeat spends no use. */
  MachineKey: str,
});
export type JoinRequest = Infer<typeof JoinRequest>;

export const JoinReply = struct("ClusterJoinReply", {
  /** PEM, one certificate each. */
  CAs: list(str),
  /** PEM; "" for a client. */
  CAKey: str,
  /** The primary key in base64; "" without gossip encryption. */
  GossipKey: str,
  /** Gossip addresses of the live servers, with ports. */
  RetryJoin: list(str),
  Datacenter: str,
  PrimaryDatacenter: str,
  /** Without the final dot. */
  Domain: str,
  ACLDefaultPolicy: str,
  ACLDownPolicy: str,
  ACLKeyListPolicy: bool,
  ConnectEnabled: bool,
  /** Secrets of the node's tokens. */
  AgentToken: str,
  DNSToken: str,
  /** 0 if the server's configuration sets none. */
  RaftMultiplier: uint,
  /** Engine that holds the log, such as "etcd"; "" for Raft. */
  ExternalLog: str,
});
export type JoinReply = Infer<typeof JoinReply>;
