/** The part of a quorum diagnosis that the Cluster page shows. */
import { flag, listOf, maybe, number, objectOf, text, type Read } from "../../../client/json/reader.ts";

const toReport = objectOf({ LastIndex: number, LastContact: text });
export const toDiagnosis = objectOf({
  Leader: text,
  Voters: listOf(text),
  FailureTolerance: number,
  /** Healthy voters that the quorum cannot spare. */
  Critical: listOf(text),
  Findings: listOf(objectOf({ Severity: text, Fact: text, Remedy: text })),
  Servers: listOf(objectOf({ Name: text, Address: text, ReadReplica: flag, Report: maybe(toReport) })),
});
export type Diagnosis = Read<typeof toDiagnosis>;
