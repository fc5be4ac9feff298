/** The explanation of a DNS lookup. */
import type { Infer } from "../schema/codec.ts";
import { list } from "../schema/collections.ts";
import { bool, str, uint } from "../schema/scalars.ts";
import { struct } from "../schema/struct.ts";

export type DnsCauseKind =
  | "outside-domain"
  | "invalid-name"
  | "unknown-datacenter"
  | "not-found"
  | "wrong-tag"
  | "unhealthy"
  | "maintenance"
  | "drained"
  | "node-failed"
  | "token-missing"
  | "token-denied"
  | "token-deleted"
  | "stale-cache"
  | "query-missing"
  | "query-empty"
  | "query-token-deleted"
  | "dangling-alias"
  | "no-records"
  | "no-leader"
  | "lookup-failed"
  | "no-listener";

export const DnsCause = struct("DNSCause", {
  Kind: str,
  Count: uint,
  Node: str,
  Namespace: str,
  Service: str,
  ServiceID: str,
  CheckID: str,
  CheckStatus: str,
  IsNodeCheck: bool,
  Detail: str,
});
export type DnsCause = Infer<typeof DnsCause>;

export const DnsExplanation = struct("DNSExplanation", {
  Name: str,
  Type: str,
  Resolves: bool,
  Rcode: str,
  Answers: list(str),
  UDPAnswers: uint,
  RecordLimit: uint,
  NegativeTTL: uint,
  IsPartial: bool,
  Domain: str,
  Lookup: str,
  Subject: str,
  Tag: str,
  Namespace: str,
  Datacenter: str,
  Peer: str,
  Instances: uint,
  Node: str,
  TokenKind: str,
  TokenAccessorID: str,
  Causes: list(DnsCause),
});
export type DnsExplanation = Infer<typeof DnsExplanation>;
