/** Autopilot, Raft membership, coordinates, indexes and snapshot framing. Source: protocol reference, RPC 9, FSM. */
import type { Infer } from "../schema/codec.ts";
import { list, ptr } from "../schema/collections.ts";
import { bool, byteStr, counter, lenientDurationText, float64, str, uint } from "../schema/scalars.ts";
import { added, field, struct } from "../schema/struct.ts";
import { queryMeta, raftIndex } from "./common.ts";

/** Autopilot's settings; body of snapshot record 9. Durations are nanoseconds, and strings in JSON. */
export const AutopilotConfig = struct("AutopilotConfig", {
  CleanupDeadServers: bool,
  LastContactThreshold: lenientDurationText,
  MaxTrailingLogs: uint,
  MinQuorum: uint,
  ServerStabilizationTime: lenientDurationText,
  RedundancyZoneTag: str,
  DisableUpgradeMigration: bool,
  UpgradeVersionTag: str,
  ...raftIndex,
});
export type AutopilotConfig = Infer<typeof AutopilotConfig>;

/** Argument of Operator.AutopilotSetConfiguration and body of log command 9. */
export const AutopilotSetConfigRequest = struct("AutopilotSetConfigRequest", {
  Datacenter: str,
  Config: AutopilotConfig,
  CAS: bool,
  Token: str,
});
export type AutopilotSetConfigRequest = Infer<typeof AutopilotSetConfigRequest>;

export const RaftServer = struct("RaftServer", {
  ID: str,
  Node: str,
  Address: str,
  Leader: bool,
  ProtocolVersion: str,
  Voter: bool,
  LastIndex: field(uint, { omitEmptyWire: true }),
});
export const RaftConfigurationResponse = struct("RaftConfigurationResponse", {
  Servers: list(RaftServer),
  Index: uint,
  ExternalLog: field(str, added("proconsul")),
});
export type RaftConfigurationResponse = Infer<typeof RaftConfigurationResponse>;

export const RaftRemovePeerRequest = struct("RaftRemovePeerRequest", {
  Datacenter: str,
  Address: str,
  ID: str,
  Token: str,
});

/** A Vivaldi network coordinate. */
export const CoordinatePoint = struct("CoordinatePoint", {
  Vec: list(float64),
  Error: float64,
  Adjustment: float64,
  Height: float64,
});
export const Coordinate = struct("Coordinate", { Node: str, Segment: str, Coord: ptr(CoordinatePoint) });
export type Coordinate = Infer<typeof Coordinate>;
export const CoordinateUpdateRequest = struct("CoordinateUpdateRequest", {
  Datacenter: str,
  Node: str,
  Segment: str,
  Coord: ptr(CoordinatePoint),
  Token: field(str, { json: null }),
});
export const IndexedCoordinates = struct("IndexedCoordinates", {
  Coordinates: list(Coordinate),
  ...queryMeta,
});
export type IndexedCoordinates = Infer<typeof IndexedCoordinates>;

/** Snapshot record 16: the last index of one table. */
export const IndexEntry = struct("IndexEntry", { Key: str, Value: counter });
/** First value of a snapshot stream. */
export const SnapshotHeader = struct("SnapshotHeader", { LastIndex: counter });

/** Log command and snapshot record 31. */
export const SystemMetadataEntry = struct("SystemMetadataEntry", { Key: str, Value: str, ...raftIndex });
export const SystemMetadataRequest = struct("SystemMetadataRequest", {
  Datacenter: str,
  Op: str,
  Entry: ptr(SystemMetadataEntry),
  Token: str,
  /** With the limits of the key history: erases the values that this rule no longer keeps. Others ignore it. */
  ErasesRule: field(ptr(struct("ErasedRule", { Prefix: byteStr })), { omitEmptyWire: true, json: null }),
});

/** A member of the Raft configuration; Suffrage 0 voter, 1 nonvoter, 2 staging. */
export const RaftPeer = struct("RaftPeer", { Suffrage: uint, ID: str, Address: str });
/** Data of a Raft configuration log entry (type 5). */
export const RaftConfiguration = struct("RaftConfiguration", { Servers: list(RaftPeer) });

/** The objects of a secondary datacenter that replication holds unchanged. Proconsul only. */
export const ReplicationPause = struct("ReplicationPause", {
  ID: str,
  PrimaryDatacenter: str,
  Count: uint,
  Objects: list(str),
});
export type ReplicationPause = Infer<typeof ReplicationPause>;

export const ResumeReplicationRequest = struct("ResumeReplicationRequest", {
  Datacenter: str,
  ID: str,
  Token: str,
});
