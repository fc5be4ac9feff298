/** Cluster endpoints: status, operator, gossip keyring, snapshots and coordinates. */
import { internalKeyringOperation } from "../rpc/gossip-methods.ts";
import * as codes from "../../domain/errors/codes.ts";
import {
  autopilotGetConfiguration,
  autopilotSetConfiguration,
  raftConfiguration,
  statusLeader,
  statusPeers,
  coordinateNode,
  coordinateNodes,
  raftRemovePeerById,
} from "../rpc/methods.ts";
import {
  coordinateDatacenters,
  coordinateUpdate,
  operatorFeatureGates,
  operatorCheckRollback,
  operatorReadBackup,
  operatorReplicationPause,
  operatorReportBackup,
  operatorResumeReplication,
  operatorSetFeatureGate,
  operatorTransferLeader,
  operatorUsage,
  operatorVerify,
  operatorAutopilotState,
  operatorServerHealth,
} from "../rpc/operator-methods.ts";
import { Verification } from "../checksums/structs.ts";
import { list, ptr } from "../schema/collections.ts";
import { bool, str } from "../schema/scalars.ts";
import { BackupReport, BackupStatus } from "../structs/backup.ts";
import { FeatureGate, FeatureGateSetResponse, FeatureGateSetting } from "../structs/feature-gate.ts";
import { KeyringBody, KeyringResponse } from "../structs/gossip.ts";
import {
  AutopilotState,
  DatacenterMap,
  OperatorHealthReply,
  TransferLeaderResponse,
} from "../structs/operator-state.ts";
import {
  AutopilotConfig,
  Coordinate,
  CoordinateUpdateRequest,
  RaftConfigurationResponse,
  ReplicationPause,
} from "../structs/operator.ts";
import { UsageResponse } from "./responses.ts";
import {
  area,
  keylessArea,
  choice,
  flag,
  nothing,
  text,
  integerParameter,
  type Operation,
} from "./operation.ts";
import { consistency, datacenter, reads } from "./parameters.ts";
import { parsedRpc, rpc, servedBy, servedWith } from "./rpc-operation.ts";
import { RollbackVerdict } from "../structs/quorum.ts";

const nonBlockingReads = { ...datacenter, ...consistency } as const;

export const statusApi = keylessArea("Status", "The Raft leader and peers of a datacenter.", {
  "/v1/status/leader": {
    GET: rpc(statusLeader, {
      summary: "Returns the leader's address, or an empty string if there is no leader.",
      query: datacenter,
      response: str,
    }),
  },
  "/v1/status/peers": {
    GET: rpc(statusPeers, {
      summary: "Lists the addresses of the Raft peers.",
      query: datacenter,
      response: list(str),
    }),
  },
});

export const operatorApi = keylessArea(
  "Operator",
  "Raft membership, autopilot, usage and feature gates of a datacenter.",
  {
    "/v1/operator/raft/configuration": {
      GET: rpc(raftConfiguration, {
        summary: "Reads the Raft configuration: the servers and their voting status.",
        query: nonBlockingReads,
        response: RaftConfigurationResponse,
      }),
    },
    "/v1/operator/raft/peer": {
      DELETE: {
        ...servedBy(raftRemovePeerById),
        summary: "Removes a permanently failed server from the Raft configuration.",
        query: {
          ...datacenter,
          id: text("Server ID."),
          address: text("Server address and port, instead of `id`."),
        },
        response: nothing,
      },
    },
    "/v1/operator/raft/transfer-leader": {
      POST: rpc(operatorTransferLeader, {
        summary: "Transfers leadership to another server.",
        query: { ...datacenter, id: text("ID of the server that should become the leader.") },
        response: TransferLeaderResponse,
        request: { ID: "?id" },
      }),
    },
    "/v1/operator/autopilot/configuration": {
      GET: rpc(autopilotGetConfiguration, {
        summary: "Reads the autopilot configuration.",
        query: nonBlockingReads,
        response: AutopilotConfig,
      }),
      PUT: parsedRpc(autopilotSetConfiguration, {
        summary: "Replaces the autopilot configuration.",
        query: {
          ...datacenter,
          cas: integerParameter(
            "Check-and-set: applies only if the configuration's `ModifyIndex` equals this value.",
          ),
        },
        body: AutopilotConfig,
        response: bool,
        reply: (isApplied, { CAS }) => isApplied || !CAS,
      }),
    },
    "/v1/operator/autopilot/health": {
      GET: {
        ...servedBy(operatorServerHealth),
        summary: "Reports the health of all servers. Returns status 429 if any is unhealthy.",
        query: nonBlockingReads,
        response: OperatorHealthReply,
        jsonErrors: [429],
      },
    },
    "/v1/operator/autopilot/state": {
      GET: {
        ...servedBy(operatorAutopilotState),
        summary: "Reads the full autopilot state.",
        query: nonBlockingReads,
        response: AutopilotState,
      },
    },
    "/v1/operator/usage": {
      GET: {
        ...servedBy(operatorUsage),
        summary: "Counts nodes, services and instances.",
        query: { ...consistency, global: flag("Includes all datacenters.") },
        response: UsageResponse,
      },
    },
    "/v1/operator/backup": {
      GET: rpc(operatorReadBackup, {
        summary:
          "Reads when a backup was last verified, and the age at which it is overdue. A Proconsul extension.",
        query: { ...datacenter, ...consistency },
        response: BackupStatus,
        reply: "Backup",
      }),
      PUT: parsedRpc(operatorReportBackup, {
        summary: "Records that a backup was verified just now. The servers export its age as a metric.",
        query: datacenter,
        body: BackupReport,
        response: bool,
      }),
    },
    "/v1/operator/replication": {
      GET: rpc(operatorReplicationPause, {
        summary:
          "Lists the objects for which replication is paused, because they did not come from the primary datacenter. A Proconsul extension.",
        query: datacenter,
        response: ReplicationPause,
      }),
      PUT: rpc(operatorResumeReplication, {
        summary: "Lets replication delete or overwrite the paused objects. Save a snapshot first.",
        query: { ...datacenter, id: text("`ID` of the list. Yields 409 if the list has changed.") },
        request: { ID: "?id" },
        response: bool,
        errors: [codes.replicationPauseChanged],
      }),
    },
    "/v1/operator/verify": {
      PUT: rpc(operatorVerify, {
        summary:
          "Compares the log and the state of every server with the leader's, at one index. Changes no data. See [Servers with different data](../operate/data-mismatch.md). A Proconsul extension.",
        query: datacenter,
        response: Verification,
      }),
    },
    "/v1/operator/rollback": {
      GET: rpc(operatorCheckRollback, {
        summary:
          "Checks whether a server of Consul 1.16 or the previous release could join now. A Proconsul extension.",
        query: {
          ...datacenter,
          to: text("Release to go back to: `consul` (the default), or the version of a Proconsul release."),
        },
        request: { To: "?to" },
        response: RollbackVerdict,
        errors: [codes.unknownRelease],
      }),
    },
    "/v1/operator/features": {
      GET: rpc(operatorFeatureGates, {
        summary: "Lists the feature gates.",
        query: reads,
        response: list(FeatureGate),
        reply: "Features",
        reportsConsistency: true,
      }),
    },
    "/v1/operator/feature/{name}": {
      GET: {
        ...servedBy(operatorFeatureGates),
        summary: "Reads a feature gate.",
        query: reads,
        response: FeatureGate,
      },
      PUT: parsedRpc(operatorSetFeatureGate, {
        summary:
          "Stores the desired state of a feature gate. It changes neither behavior nor `EffectiveEnabled`. `api-gateway-upstream-routing` and `consul-ai` are always enabled; `localized-dns` and `peering-multiport-upstreams` are not implemented. If set otherwise, their `Reason` is `always-enabled` or `not-implemented`.",
        query: {
          ...datacenter,
          cas: integerParameter(
            "Check-and-set: applies only if `PolicyIndex` equals this value. 0 always applies.",
          ),
        },
        body: FeatureGateSetting,
        response: FeatureGateSetResponse,
      }),
    },
  },
);

const relay = {
  "relay-factor": integerParameter("Also relays responses through this many other nodes, 0 to 5."),
} as const;
const keyChange = (kind: string, summary: string): Omit<Operation, "keys"> => ({
  summary,
  ...servedWith(internalKeyringOperation, { Operation: kind }),
  query: relay,
  body: KeyringBody,
  response: nothing,
});

export const keyringApi = keylessArea(
  "Keyring",
  "Gossip encryption keys. Operations apply to all gossip pools of the cluster.",
  {
    "/v1/operator/keyring": {
      GET: {
        summary: "Lists the keys and the number of nodes that have each.",
        ...servedWith(internalKeyringOperation, { Operation: "list" }),
        query: { ...relay, "local-only": choice("If `true`, queries only the local datacenter.") },
        response: list(ptr(KeyringResponse)),
      },
      POST: keyChange("install", "Installs a key."),
      PUT: keyChange("use", "Makes an installed key the primary encryption key."),
      DELETE: keyChange("remove", "Removes a key."),
    },
  },
);

export const snapshotApi = area("Snapshots", "Backup and restore of the complete server state.", {
  "/v1/snapshot": {
    GET: {
      summary: "Saves a snapshot.",
      keys: { in: "all", unblocked: "as in Consul" },
      permissions: ["acl:write"],
      tenancy: "cluster",
      query: { ...datacenter, stale: consistency.stale },
      response: { media: "application/x-gzip", description: "The snapshot archive." },
      example: "curl -o backup.snap 'http://127.0.0.1:8500/v1/snapshot'",
    },
    PUT: {
      summary: "Restores a snapshot, replacing the current state.",
      keys: { in: "all", unblocked: "as in Consul" },
      permissions: ["acl:write"],
      tenancy: "cluster",
      query: {
        ...datacenter,
        "raise-index": flag("Raises indexes as in a rebuilt cluster, after a loss of log entries."),
        "raise-index-by": integerParameter(
          "Raises indexes by this amount instead of 100,000,000, whatever the snapshot. 0 never raises them.",
        ),
      },
      errors: [codes.invalidIndexRaise],
      details: `If the restore raises the index, \`X-Proconsul-Raised-From\` has the higher of the cluster's and the snapshot's
index. The log continues after the index in \`X-Proconsul-Raised-To\`. \`X-Proconsul-Absent-Machines\` names
the machines that have tokens in the snapshot but are not members, and the tokens that members have replaced since.
\`X-Proconsul-Restore-Warning\` reports an open ACL bootstrap in the snapshot, and the end of invitations.`,
      body: { media: "application/x-gzip", description: "The snapshot archive." },
      response: nothing,
      example: "curl -X PUT --data-binary @backup.snap 'http://127.0.0.1:8500/v1/snapshot'",
    },
  },
});

const segment = { segment: text("Filters by network segment.") } as const;

export const coordinateApi = keylessArea(
  "Coordinates",
  "Network coordinates, which estimate the round-trip time between nodes.",
  {
    "/v1/coordinate/datacenters": {
      GET: rpc(coordinateDatacenters, {
        summary: "Lists the servers of every datacenter with their coordinates.",
        response: list(DatacenterMap),
        reply: (maps) => (maps ?? []).map((one) => ({ ...one, Coordinates: one.Coordinates ?? [] })),
      }),
    },
    "/v1/coordinate/nodes": {
      GET: {
        ...servedBy(coordinateNodes),
        summary: "Lists the coordinates of all nodes.",
        query: { ...reads, ...segment },
        response: list(Coordinate),
      },
    },
    "/v1/coordinate/node/{node}": {
      GET: {
        ...servedBy(coordinateNode),
        summary: "Reads the coordinate of a node.",
        query: { ...reads, ...segment },
        response: list(Coordinate),
        mayBeAbsent: true,
      },
    },
    "/v1/coordinate/update": {
      PUT: parsedRpc(coordinateUpdate, {
        summary: "Sets the coordinate of a node that has no agent.",
        query: datacenter,
        body: CoordinateUpdateRequest,
        response: nothing,
      }),
    },
  },
);
