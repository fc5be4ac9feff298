/** Status RPCs, most of which any server handles locally. Source: protocol reference, RPC section 8. */
import type { Infer } from "../schema/codec.ts";
import { bool, int, str, uint } from "../schema/scalars.ts";
import { list } from "../schema/collections.ts";
import { field, struct } from "../schema/struct.ts";
import { ChecksumsRequest, ServerChecksums } from "../checksums/structs.ts";
import { ServerReport, ServerReportRequest } from "../structs/quorum.ts";
import { leaderRead, local } from "./method.ts";

const Empty = struct("Empty", {});

/** A server's Raft progress. `LastContact` is a string such as `12ms`, `0` on the leader, or `never`. */
export const RaftStats = struct("RaftStats", {
  LastContact: str,
  LastTerm: uint,
  LastIndex: uint,
  /** A Proconsul extension: the IDs of the voters in its configuration. */
  Voters: field(list(str), { omitEmptyJson: true, omitEmptyWire: true }),
  /** A Proconsul extension. */
  ClusterID: field(str, { omitEmptyJson: true, omitEmptyWire: true }),
  /** Proconsul extensions; see `freshness.ts`. */
  Freshness: field(str, { omitEmptyJson: true, omitEmptyWire: true }),
  IsUnsteady: field(bool, { omitEmptyJson: true, omitEmptyWire: true }),
  AppliedIndex: field(uint, { omitEmptyJson: true, omitEmptyWire: true }),
});
export type RaftStats = Infer<typeof RaftStats>;

export const statusPing = local("Status.Ping", {
  request: Empty,
  reply: Empty,
  access: { open: "Agents ask each other without a token." },
  tenancy: "cluster",
  rateClass: "exempt",
});
export const statusRaftStats = local("Status.RaftStats", {
  request: Empty,
  reply: RaftStats,
  access: { open: "Agents ask each other without a token." },
  tenancy: "cluster",
  rateClass: "exempt",
});
/** A Proconsul extension. */
export const statusReport = local("Status.Report", {
  request: ServerReportRequest,
  reply: ServerReport,
  access: { open: "Agents ask each other without a token." },
  tenancy: "cluster",
  rateClass: "exempt",
});
/** A Proconsul extension. A checksum would confirm a guessed secret, so servers send their own management token. */
export const statusChecksums = local("Status.Checksums", {
  request: ChecksumsRequest,
  reply: ServerChecksums,
  access: { open: "Without the server's own management token, the reply has only indexes." },
  tenancy: "cluster",
  rateClass: "exempt",
});

/** A Proconsul extension: the leader's commit index, for a follower that serves a default read. */
export const statusReadIndex = leaderRead("Status.ReadIndex", {
  request: Empty,
  reply: struct("ReadIndex", { Index: uint }),
  access: { open: "Agents ask each other without a token." },
  tenancy: "cluster",
  rateClass: "exempt",
});

/** A server's ACL settings, with the field names of the auto-config response. It has no token. */
const AclPolicySettings = struct("ACLPolicySettings", {
  Enabled: bool,
  DefaultPolicy: str,
  DownPolicy: str,
  EnableKeyListPolicy: bool,
  TokenTTL: str,
  PolicyTTL: str,
  RoleTTL: str,
});
export type AclPolicySettings = Infer<typeof AclPolicySettings>;

/** A Proconsul extension, for clients with `auto_config`. No feature level tells which servers have it. */
export const statusAclPolicy = local("Status.ACLPolicy", {
  request: Empty,
  reply: AclPolicySettings,
  access: { open: "A client that enrolled without ACLs has no token, and the reply has no secret." },
  tenancy: "cluster",
  rateClass: "exempt",
});

/** The cluster time in Unix milliseconds, with the clock steps through `Index`. `TimeMs` is 0 if it is unknown. */
const ClusterTime = struct("ClusterTime", { TimeMs: int, Index: uint });

/** A Proconsul extension. */
export const statusTime = local("Status.Time", {
  request: Empty,
  reply: ClusterTime,
  access: { open: "Agents ask each other without a token." },
  tenancy: "cluster",
  rateClass: "exempt",
});
