/** The part of a quorum diagnosis that the Cluster page shows. */
import * as wireQuorum from "../../../wire/structs/quorum.ts";
import { maybe, type Read } from "../../../client/json/reader.ts";
import { pickOf } from "../../../client/json/derive.ts";

const toReport = pickOf(wireQuorum.ServerReport, {
  LastIndex: true,
  LastContact: true,
  Mismatches: { Name: true },
});
export const toDiagnosis = pickOf(wireQuorum.QuorumDiagnosis, {
  Leader: true,
  Voters: true,
  FailureTolerance: true,
  /** Healthy voters that the quorum cannot spare. */
  Critical: true,
  Findings: { Severity: true, Fact: true, Remedy: true },
  Servers: { Name: true, Address: true, ReadReplica: true, Report: maybe(toReport) },
});
export type Diagnosis = Read<typeof toDiagnosis>;
