/** Operator, coordinate and gateway RPCs. Source: protocol reference, RPC section 8. */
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
import { idempotent, local, read, requiring, unlimited, withRestrictions, write } from "./method.ts";

const Empty = struct("Empty", {});

export const catalogGatewayServices = requiring(
  "service:read",
  withRestrictions(read("Catalog.GatewayServices", ServiceSpecificRequest, IndexedGatewayServices)),
  "ServiceName",
);
export const coordinateUpdate = write("Coordinate.Update", CoordinateUpdateRequest, Empty);
export const coordinateDatacenters = local("Coordinate.ListDatacenters", Empty, list(DatacenterMap));
/** Only the leader has this data, so stale reads are not allowed. */
export const operatorServerHealth = requiring(
  "operator:read",
  unlimited(idempotent(write("Operator.ServerHealth", DCSpecificRequest, OperatorHealthReply))),
);
export const operatorAutopilotState = requiring(
  "operator:read",
  unlimited(idempotent(write("Operator.AutopilotState", DCSpecificRequest, AutopilotStateReply))),
);
export const operatorUsage = requiring(
  "operator:read",
  unlimited(read("Operator.Usage", OperatorUsageRequest, Usage)),
);
export const operatorTransferLeader = {
  ...requiring(
    "operator:write",
    unlimited(write("Operator.TransferLeader", TransferLeaderRequest, TransferLeaderResponse)),
  ),
  grpc: "/hashicorp.consul.internal.operator.OperatorService/TransferLeader",
} as const;

/** Identifies the cluster to its secondary datacenters. Only Proconsul servers have this and the next two. */
export const operatorHistoryOrigin = unlimited(read("Operator.HistoryOrigin", DCSpecificRequest, str));
/** Only the leader has this data. It names objects of every namespace, so it needs the permission of a snapshot. */
export const operatorReplicationPause = requiring(
  "acl:write",
  unlimited(write("Operator.ReplicationPause", DCSpecificRequest, ReplicationPause)),
);
export const operatorResumeReplication = requiring(
  "acl:write",
  unlimited(write("Operator.ResumeReplication", ResumeReplicationRequest, bool)),
);

/** Only Proconsul servers have this. It needs the permission that a snapshot needs. */
export const operatorReadBackup = requiring(
  "operator:read",
  unlimited(read("Operator.ReadBackup", DCSpecificRequest, IndexedBackupStatus)),
);
export const operatorReportBackup = requiring(
  "acl:write",
  unlimited(write("Operator.ReportBackup", BackupReportRequest, bool)),
);

/** Only a Proconsul leader answers this. The reply names objects of any kind, so it needs a snapshot's permission. */
export const operatorCheckRollback = requiring(
  "acl:write",
  idempotent(write("Operator.CheckRollback", RollbackRequest, RollbackVerdict)),
);

/** Only Proconsul servers have these two. The names differ from Consul's, whose messages are not public. */
export const operatorFeatureGates = requiring(
  "operator:read",
  unlimited(read("Operator.ReadGates", DCSpecificRequest, IndexedFeatureGates)),
);
export const operatorSetFeatureGate = requiring(
  "operator:write",
  unlimited(write("Operator.WriteGate", FeatureGateWrite, FeatureGateSetResponse)),
);
