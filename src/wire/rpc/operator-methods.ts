/** Operator, coordinate and gateway RPCs. Source: protocol reference, RPC section 8. */
import { Verification, VerifyRequest } from "../checksums/structs.ts";
import { list } from "../schema/collections.ts";
import { bool, str } from "../schema/scalars.ts";
import { struct } from "../schema/struct.ts";
import { BackupReportRequest, IndexedBackupStatus } from "../structs/backup.ts";
import { DCSpecificRequest } from "../structs/common.ts";
import { ServiceSpecificRequest } from "../structs/catalog.ts";
import { FeatureGateSetResponse, FeatureGateWrite, IndexedFeatureGates } from "../structs/feature-gate.ts";
import { CoordinateUpdateRequest, ReplicationPause, ResumeReplicationRequest } from "../structs/operator.ts";
import {
  AutopilotStateReply,
  DatacenterMap,
  IndexedGatewayServices,
  OperatorHealthReply,
  OperatorUsageRequest,
  TransferLeaderRequest,
  TransferLeaderResponse,
  Usage,
} from "../structs/operator-state.ts";
import { RollbackRequest, RollbackVerdict } from "../structs/quorum.ts";
import { local, read, write, leaderRead } from "./method.ts";
import { nodeWrite, qualifiedServiceRead } from "../acl/row-checks.ts";
import { namedTargets } from "./writes/write-targets.ts";

const Empty = struct("Empty", {});

export const catalogGatewayServices = read("Catalog.GatewayServices", {
  request: ServiceSpecificRequest,
  reply: IndexedGatewayServices,
  access: { requires: "service:read", on: "ServiceName", checks: qualifiedServiceRead },
  tenancy: "namespace",
  carriesRestrictions: true,
});
export const coordinateUpdate = write("Coordinate.Update", {
  writes: { none: "The agent's next update replaces it." },
  trustsLease: true,
  request: CoordinateUpdateRequest,
  reply: Empty,
  access: { checks: nodeWrite },
  tenancy: "cluster",
});
export const coordinateDatacenters = local("Coordinate.ListDatacenters", {
  request: Empty,
  reply: list(DatacenterMap),
  access: { open: "It is public in Consul." },
  tenancy: "cluster",
});
/** Only the leader has this data, so stale reads are not allowed. */
export const operatorServerHealth = leaderRead("Operator.ServerHealth", {
  request: DCSpecificRequest,
  reply: OperatorHealthReply,
  access: { requires: "operator:read" },
  tenancy: "cluster",
  rateClass: "exempt",
});
export const operatorAutopilotState = leaderRead("Operator.AutopilotState", {
  request: DCSpecificRequest,
  reply: AutopilotStateReply,
  access: { requires: "operator:read" },
  tenancy: "cluster",
  rateClass: "exempt",
});
export const operatorUsage = read("Operator.Usage", {
  request: OperatorUsageRequest,
  reply: Usage,
  access: { requires: "operator:read" },
  tenancy: "cluster",
});
export const operatorTransferLeader = write("Operator.TransferLeader", {
  writes: { none: "It stores nothing." },
  trustsLease: true,
  request: TransferLeaderRequest,
  reply: TransferLeaderResponse,
  access: { requires: "operator:write" },
  tenancy: "cluster",
  rateClass: "exempt",
  grpc: "/hashicorp.consul.internal.operator.OperatorService/TransferLeader",
});

/** Identifies the cluster to its secondary datacenters. Only Proconsul servers have this and the next two. */
export const operatorHistoryOrigin = read("Operator.HistoryOrigin", {
  request: DCSpecificRequest,
  reply: str,
  access: { open: "Agents ask each other without a token." },
  tenancy: "cluster",
  rateClass: "exempt",
});
/** Only the leader has this data. It names objects of every namespace, so it needs the permission of a snapshot. */
export const operatorReplicationPause = leaderRead("Operator.ReplicationPause", {
  request: DCSpecificRequest,
  reply: ReplicationPause,
  access: { requires: "acl:write" },
  tenancy: "cluster",
  rateClass: "exempt",
});
export const operatorResumeReplication = write("Operator.ResumeReplication", {
  writes: { none: "No write suspends replication." },
  request: ResumeReplicationRequest,
  reply: bool,
  access: { requires: "acl:write" },
  tenancy: "cluster",
  rateClass: "exempt",
});

/** Only Proconsul servers have this. It needs the permission that a snapshot needs. */
export const operatorReadBackup = read("Operator.ReadBackup", {
  request: DCSpecificRequest,
  reply: IndexedBackupStatus,
  access: { requires: "operator:read" },
  tenancy: "cluster",
  rateClass: "exempt",
});
export const operatorReportBackup = write("Operator.ReportBackup", {
  writes: { none: "It stores the time at which it is applied." },
  request: BackupReportRequest,
  reply: bool,
  access: { requires: "acl:write" },
  tenancy: "cluster",
  rateClass: "exempt",
});

/** Only a Proconsul leader answers this. The reply names objects of any kind, so it needs a snapshot's permission. */
export const operatorCheckRollback = leaderRead("Operator.CheckRollback", {
  request: RollbackRequest,
  reply: RollbackVerdict,
  access: { requires: "acl:write" },
  tenancy: "cluster",
  rateClass: "write",
});

/** Only a Proconsul leader answers this. Its log entry changes no data, so a repeated call is harmless. */
export const operatorVerify = write("Operator.Verify", {
  writes: { none: "It changes no stored object." },
  request: VerifyRequest,
  reply: Verification,
  access: { requires: "operator:write" },
  tenancy: "cluster",
  isIdempotent: true,
});

/** Only Proconsul servers have these two. The names differ from Consul's, whose messages are not public. */
export const operatorFeatureGates = read("Operator.ReadGates", {
  request: DCSpecificRequest,
  reply: IndexedFeatureGates,
  access: { requires: "operator:read" },
  tenancy: "cluster",
  rateClass: "exempt",
});
export const operatorSetFeatureGate = write("Operator.WriteGate", {
  writes: ({ Datacenter, Name }) => namedTargets("feature gate", Datacenter, Name),
  request: FeatureGateWrite,
  reply: FeatureGateSetResponse,
  access: { requires: "operator:write" },
  tenancy: "cluster",
  rateClass: "exempt",
});
