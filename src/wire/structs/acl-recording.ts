/** Recordings of a token's ACL checks, for RPC and the HTTP API. A Proconsul extension. */
import type { Infer } from "../schema/codec.ts";
import { list } from "../schema/collections.ts";
import { namespacedStruct } from "../schema/namespaced.ts";
import { bool, str, uint } from "../schema/scalars.ts";
import { rare, struct } from "../schema/struct.ts";

/** One recorded ACL check. */
export const RecordedPermissionRow = namespacedStruct("ACLNote", {
  /** `key:write` */
  Right: str,
  Name: str,
  /** `one`: exactly this name; `all`: every name with this prefix; `any`: at least one such name. */
  Names: str,
  Allowed: bool,
  /** Marks a failed check that has denied no request. An older agent lists it as a denial. */
  IsProbe: rare(bool),
});
export type RecordedPermissionRow = Infer<typeof RecordedPermissionRow>;

export const AclRecordRequest = struct("ACLRecordRequest", {
  Datacenter: str,
  Token: str,
  AccessorID: str,
  /** `start`, `read` or `stop`. */
  Order: str,
  DurationMs: uint,
  /** Forwarded by another server; the receiver responds only for itself. */
  IsRelayed: bool,
});
export type AclRecordRequest = Infer<typeof AclRecordRequest>;

/** The recording of one agent. */
export const AclAgentRecording = struct("ACLTape", {
  Node: str,
  Running: bool,
  Notes: list(RecordedPermissionRow),
  /** Checks dropped because the recording was full. */
  Dropped: uint,
});
export type AclAgentRecording = Infer<typeof AclAgentRecording>;

export const AclRecordResponse = struct("ACLRecordResponse", {
  Tapes: list(AclAgentRecording),
  /** Servers that did not respond or cannot record. */
  Missing: list(str),
});
export type AclRecordResponse = Infer<typeof AclRecordResponse>;

/** Response of `/v1/acl/record/`. */
export const AclRecording = struct("ACLRecording", {
  AccessorID: str,
  Running: bool,
  /** The agents that record. */
  Nodes: list(str),
  Missing: list(str),
  Dropped: uint,
  /** Minimal policy that covers the allowed checks. */
  Rules: str,
  Notes: list(RecordedPermissionRow),
});
export type AclRecording = Infer<typeof AclRecording>;
