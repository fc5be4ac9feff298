/** Structs of the quorum diagnosis, the restart interlock, the recovery and the rollback. Proconsul extensions. */
import type { Infer } from "../schema/codec.ts";
import { list, ptr } from "../schema/collections.ts";
import { bool, int, str, uint } from "../schema/scalars.ts";
import { struct } from "../schema/struct.ts";
import { DataComparison } from "../checksums/structs.ts";

/** Kind of the finding to which the HTTP API adds the names of the objects. */
export const replicationPausedKind = "replication-paused";

/** Kind of the certificate problem that a leader reports for the service mesh CA. */
export const cannotSignKind = "ca-cannot-sign";

/** Record of a recovery. The recovered cluster's log begins after `Index` and `Term`. */
export const RecoveryMarker = struct("RecoveryMark", {
  Plan: str,
  Time: str,
  Source: str,
  KeptIndex: uint,
  Index: uint,
  Term: uint,
  Lost: list(str),
});
export type RecoveryMarker = Infer<typeof RecoveryMarker>;

export const ConfiguredServer = struct("ConfiguredServer", { ID: str, Address: str, Voter: bool });
export type ConfiguredServer = Infer<typeof ConfiguredServer>;

const FailedProbe = struct("FailedProbe", { ID: str, Error: str });
const RefusedServer = struct("RefusedServer", { ID: str, Kinds: list(str), Remedies: list(str) });

/** A certificate that expires soon, or that peers refuse, or a CA that cannot sign. */
const ReportedCertificate = struct("ReportedCertificate", {
  Kind: str,
  Stanzas: list(str),
  Fact: str,
  Remedy: str,
});
export type ReportedCertificate = Infer<typeof ReportedCertificate>;

/** With `Probe`, the server also pings the others. */
export const ServerReportRequest = struct("ServerReportRequest", { Probe: bool });

/** One server's own view of the cluster. */
export const ServerReport = struct("ServerReport", {
  ID: str,
  ClusterID: str,
  Role: str,
  Term: uint,
  VotedFor: str,
  LastIndex: uint,
  LastTerm: uint,
  CommitIndex: uint,
  CompactedIndex: uint,
  Leader: str,
  LastContact: str,
  Configuration: list(ConfiguredServer),
  Alive: list(str),
  Unreachable: list(FailedProbe),
  Refused: list(RefusedServer),
  Overruled: list(str),
  OverruledSpanMs: uint,
  Disk: str,
  DiskShort: bool,
  Repairing: bool,
  Diverged: bool,
  MayLackWrites: bool,
  HasRaisedIndex: bool,
  SkippedCommands: list(uint),
  Damage: str,
  DamageRepaired: bool,
  LostWrites: list(str),
  Mismatches: list(DataComparison),
  Certificates: list(ReportedCertificate),
  HasCAKey: bool,
  WasOverdue: bool,
  ClockOffsetMs: ptr(int),
  Stop: str,
  ShuttingDown: bool,
  Leaves: bool,
  PausedObjects: uint,
  SnapshotBytes: uint,
  NewLogBytes: uint,
  MemoryBytes: uint,
  MemoryLimitBytes: uint,
  ExternalLog: str,
  ExternalLogError: str,
  ExternalLogLostEntries: bool,
  Recovery: ptr(RecoveryMarker),
});
export type ServerReport = Infer<typeof ServerReport>;

/** A server and its response. `Report` is null if it did not respond. */
export const SurveyedServer = struct("SurveyedServer", {
  ID: str,
  Name: str,
  Address: str,
  Gossip: str,
  BootstrapExpect: uint,
  ReadReplica: bool,
  Error: str,
  Partial: bool,
  Report: ptr(ServerReport),
});
export type SurveyedServer = Infer<typeof SurveyedServer>;

export const QuorumFinding = struct("QuorumFinding", { Kind: str, Severity: str, Fact: str, Remedy: str });
export type QuorumFinding = Infer<typeof QuorumFinding>;

export const QuorumDiagnosis = struct("QuorumDiagnosis", {
  Status: str,
  Leader: str,
  Voters: list(str),
  Quorum: uint,
  FailureTolerance: uint,
  Missing: list(str),
  Critical: list(str),
  Findings: list(QuorumFinding),
  Servers: list(SurveyedServer),
});
export type QuorumDiagnosis = Infer<typeof QuorumDiagnosis>;

export const StopVerdict = struct("StopVerdict", { MayStop: bool, Reason: str });
export type StopVerdict = Infer<typeof StopVerdict>;

export const ReadyVerdict = struct("ReadyVerdict", { Ready: bool, Reason: str });
export type ReadyVerdict = Infer<typeof ReadyVerdict>;

export const RollbackRequest = struct("RollbackRequest", { Datacenter: str, To: str, Token: str });

export const RollbackObstacle = struct("RollbackObstacle", { Kind: str, Fact: str, Remedy: str });
export type RollbackObstacle = Infer<typeof RollbackObstacle>;

export const RollbackVerdict = struct("RollbackVerdict", {
  Possible: bool,
  Obstacles: list(RollbackObstacle),
  Total: uint,
});
