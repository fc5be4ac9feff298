/** The quorum diagnosis and the restart interlock. */
import * as wireQuorum from "../../wire/structs/quorum.ts";
import { call } from "../http/api.ts";
import type { HttpClient } from "../http/http-client.ts";
import { maybe, type Read } from "../json/reader.ts";
import { pickOf, readerOf } from "../json/derive.ts";

const toReport = pickOf(wireQuorum.ServerReport, {
  Role: true,
  Term: true,
  VotedFor: true,
  LastIndex: true,
  LastTerm: true,
});
const toDiagnosis = readerOf(wireQuorum.QuorumDiagnosis, {
  Findings: { Kind: true, Severity: true, Fact: true, Remedy: true },
  Servers: { Name: true, Address: true, Gossip: true, Partial: true, Report: maybe(toReport) },
  Missing: false,
});
export type Diagnosis = Read<typeof toDiagnosis>;
const toVerdict = readerOf(wireQuorum.StopVerdict);

/** Returns the fields that the CLI prints, and the whole response. */
export async function diagnoseQuorum(
  client: HttpClient,
): Promise<{ readonly diagnosis: Diagnosis; readonly json: unknown }> {
  const json = await call(client, "GET /v1/agent/diagnose", { to: (reply) => reply });
  return { diagnosis: toDiagnosis(json), json };
}

/** Asks whether the agent may stop. With `hold`, a yes also reserves the stop. */
export async function mayStop(
  client: HttpClient,
  {
    wait,
    hold,
    leave,
  }: { readonly wait: string; readonly hold: string | undefined; readonly leave: boolean },
): Promise<Read<typeof toVerdict>> {
  const method = hold === undefined ? "GET" : "PUT";
  const query = { wait, hold, leave: leave ? "1" : undefined };
  return call(client, `${method} /v1/agent/may-stop`, { query, to: toVerdict });
}
