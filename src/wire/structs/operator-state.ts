/**
 * Server health, autopilot state and usage reports.
 *
 * Source: protocol reference, RPC section 9; the HTTP API's JSON.
 */
import type { Infer } from "../schema/codec.ts";
import { list, map, ptr } from "../schema/collections.ts";
import { bool, durationNs, durationText, int, str, uint } from "../schema/scalars.ts";
import { added, field, sparse, struct } from "../schema/struct.ts";
import { time } from "../schema/time.ts";
import { queryMeta, queryOptions, raftIndex, ServiceName } from "./common.ts";
import { Coordinate } from "./operator.ts";

/** Serf member statuses, indexed by wire value. */
export const serfStatusNames = ["none", "alive", "leaving", "left", "failed"] as const;

/** One server's health. `LastContact` in nanoseconds. */
export const ServerHealth = struct("ServerHealth", {
  ID: str,
  Name: str,
  Address: str,
  SerfStatus: field(
    {
      ...int,
      form: { kind: "text" },
      json: (value: number) => `"${serfStatusNames[value] ?? "none"}"`,
    },
    {},
  ),
  Version: str,
  Leader: bool,
  LastContact: durationText,
  LastTerm: uint,
  LastIndex: uint,
  Healthy: bool,
  Voter: bool,
  StableSince: time,
});
export type ServerHealth = Infer<typeof ServerHealth>;

/** Health of all servers; `FailureTolerance` counts servers that may still fail without loss of quorum or data. */
export const OperatorHealthReply = struct("OperatorHealthReply", {
  Healthy: bool,
  FailureTolerance: int,
  Servers: list(ServerHealth),
});
export type OperatorHealthReply = Infer<typeof OperatorHealthReply>;

/** Server identity in the RPC form of the autopilot state. */
export const AutopilotServerIdentity = struct("Server", {
  ID: str,
  Name: str,
  Address: str,
  NodeStatus: str,
  Version: str,
  Meta: map(str),
  RaftVersion: int,
  IsLeader: bool,
  NodeType: str,
  RedundancyZone: field(str, added("proconsul")),
  UpgradeVersion: field(str, added("proconsul")),
  ReadReplica: field(bool, added("proconsul")),
});

/** The servers of one redundancy zone, by ID. */
export const AutopilotZone = struct("AutopilotZone", {
  Servers: list(str),
  Voters: list(str),
  FailureTolerance: int,
});
export type AutopilotZone = Infer<typeof AutopilotZone>;

/** The server IDs of one redundancy zone, by version and vote. */
export const AutopilotZoneUpgradeVersions = struct(
  "AutopilotZoneUpgradeVersions",
  sparse({
    TargetVersionVoters: list(str),
    TargetVersionNonVoters: list(str),
    OtherVersionVoters: list(str),
    OtherVersionNonVoters: list(str),
  }),
);
export type AutopilotZoneUpgradeVersions = Infer<typeof AutopilotZoneUpgradeVersions>;

/** Progress of an upgrade migration. */
export const AutopilotUpgrade = struct("AutopilotUpgrade", {
  Status: str,
  ...sparse({
    TargetVersion: str,
    TargetVersionVoters: list(str),
    TargetVersionNonVoters: list(str),
    TargetVersionReadReplicas: list(str),
    OtherVersionVoters: list(str),
    OtherVersionNonVoters: list(str),
    OtherVersionReadReplicas: list(str),
    RedundancyZones: map(AutopilotZoneUpgradeVersions),
  }),
});
export type AutopilotUpgrade = Infer<typeof AutopilotUpgrade>;

/** Fields that the RPC and HTTP forms of the autopilot state share. */
const roleFields = {
  ReadReplicas: field(list(str), added("proconsul")),
  RedundancyZones: field(map(AutopilotZone), added("proconsul")),
  Upgrade: field(ptr(AutopilotUpgrade), added("proconsul")),
  Warnings: field(list(str), added("proconsul")),
};

/** One server in the RPC form of the autopilot state. `LastContact` in nanoseconds. */
export const AutopilotServerState = struct("ServerState", {
  Server: AutopilotServerIdentity,
  State: str,
  Stats: struct("ServerStats", { LastContact: durationNs, LastTerm: uint, LastIndex: uint }),
  Health: struct("ServerHealth", { Healthy: bool, StableSince: time }),
});

/** Reply of Operator.AutopilotState, with servers by ID. Source: the state of hashicorp/raft-autopilot. */
export const AutopilotStateReply = struct("State", {
  Healthy: bool,
  FailureTolerance: int,
  Servers: map(AutopilotServerState),
  Leader: str,
  Voters: list(str),
  HealthyStandbys: field(int, added("proconsul")),
  ...roleFields,
});
export type AutopilotStateReply = Infer<typeof AutopilotStateReply>;

/** One server as the HTTP API shows autopilot's state. */
export const AutopilotServer = struct("AutopilotServer", {
  ID: str,
  Name: str,
  Address: str,
  NodeStatus: str,
  Version: str,
  LastContact: durationText,
  LastTerm: uint,
  LastIndex: uint,
  Healthy: bool,
  StableSince: time,
  ...sparse({ RedundancyZone: str, UpgradeVersion: str }),
  ReadReplica: bool,
  Status: str,
  Meta: map(str),
  NodeType: str,
});
export type AutopilotServer = Infer<typeof AutopilotServer>;

/** Autopilot's view of the cluster as the HTTP API shows it, servers by id. */
export const AutopilotState = struct("AutopilotState", {
  Healthy: bool,
  FailureTolerance: int,
  OptimisticFailureTolerance: int,
  Servers: map(AutopilotServer),
  Leader: str,
  Voters: list(str),
  ...roleFields,
});
export type AutopilotState = Infer<typeof AutopilotState>;

export const OperatorUsageRequest = struct("OperatorUsageRequest", {
  Datacenter: str,
  Global: bool,
  ...queryOptions,
});

/** Counts of one datacenter's catalog. */
export const ServiceUsage = struct("ServiceUsage", {
  Services: int,
  ServiceInstances: int,
  ConnectServiceInstances: map(int),
  BillableServiceInstances: int,
  Nodes: int,
});
export type ServiceUsage = Infer<typeof ServiceUsage>;

export const Usage = struct("Usage", { Usage: map(ServiceUsage), ...queryMeta });
export type Usage = Infer<typeof Usage>;

/** Requests a leadership transfer, to server `ID` if given. */
export const TransferLeaderRequest = struct("TransferLeaderRequest", {
  Datacenter: str,
  ID: field(str, { proto: 1 }),
  Token: str,
});
export const TransferLeaderResponse = struct("TransferLeaderResponse", { Success: bool });

/** The nodes of one network area of a datacenter with their coordinates. */
export const DatacenterMap = struct("DatacenterMap", {
  Datacenter: str,
  AreaID: str,
  Coordinates: list(Coordinate),
});
export type DatacenterMap = Infer<typeof DatacenterMap>;

export const GatewayService = struct("GatewayService", {
  Gateway: ServiceName,
  Service: ServiceName,
  GatewayKind: str,
  ...sparse({
    Port: int,
    Protocol: str,
    Hosts: list(str),
    CAFile: str,
    CertFile: str,
    KeyFile: str,
    SNI: str,
    FromWildcard: bool,
    ServiceKind: str,
  }),
  ...raftIndex,
});
export type GatewayService = Infer<typeof GatewayService>;
export const IndexedGatewayServices = struct("IndexedGatewayServices", {
  Services: list(GatewayService),
  ...queryMeta,
});
export type IndexedGatewayServices = Infer<typeof IndexedGatewayServices>;
