/** Session structs. Source: protocol reference, RPC section 9. */
import type { Infer } from "../schema/codec.ts";
import { list } from "../schema/collections.ts";
import { namespacedStruct } from "../schema/namespaced.ts";
import { uint, byteStr, durationNs, str } from "../schema/scalars.ts";
import { field, struct } from "../schema/struct.ts";
import { queryMeta, queryOptions, raftIndex } from "../structs/common.ts";
import { stamped } from "../kv/structs.ts";

export const ServiceCheck = struct("ServiceCheck", { ID: str, Namespace: str });
export type ServiceCheck = Infer<typeof ServiceCheck>;

/** A session. `LockDelay` is in nanoseconds, and `TTL` is a duration string. */
export const Session = namespacedStruct("Session", {
  ID: str,
  Name: str,
  Node: str,
  LockDelay: durationNs,
  Behavior: str,
  TTL: str,
  NodeChecks: list(str),
  ServiceChecks: list(ServiceCheck),
  Checks: field(list(str), { omitEmptyJson: true }),
  ...raftIndex,
});
export type Session = Infer<typeof Session>;

/** Argument of Session.Apply and body of log command 3. Op: create, destroy. */
export const SessionRequest = struct("SessionRequest", {
  Datacenter: str,
  Op: str,
  Session,
  Token: str,
  ...stamped,
});
export type SessionRequest = Infer<typeof SessionRequest>;

export const SessionSpecificRequest = struct("SessionSpecificRequest", {
  Datacenter: str,
  SessionID: str,
  /** Older servers read this one. */
  Session: str,
  ...queryOptions,
});
export type SessionSpecificRequest = Infer<typeof SessionSpecificRequest>;

export const IndexedSessions = struct("IndexedSessions", { Sessions: list(Session), ...queryMeta });
export type IndexedSessions = Infer<typeof IndexedSessions>;

/** A running lock delay in a snapshot. `Time` is the leader's time of its start, in Unix milliseconds. */
export const LockDelayRecord = struct("LockDelayRecord", { Key: byteStr, Time: uint, DelayMs: uint });
export type LockDelayRecord = Infer<typeof LockDelayRecord>;
