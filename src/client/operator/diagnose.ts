/** The quorum diagnosis and the restart interlock. */
import { call } from "../http/api.ts";
import type { HttpClient } from "../http/http-client.ts";
import { flag, listOf, maybe, number, objectOf, text, type Read } from "../json/reader.ts";

const toReport = objectOf({ Role: text, Term: number, VotedFor: text, LastIndex: number, LastTerm: number });
const toDiagnosis = objectOf({
  Status: text,
  Leader: text,
  Voters: listOf(text),
  Quorum: number,
  FailureTolerance: number,
  Critical: listOf(text),
  Findings: listOf(objectOf({ Severity: text, Fact: text, Remedy: text })),
  Servers: listOf(
    objectOf({ Name: text, Address: text, Gossip: text, Partial: flag, Report: maybe(toReport) }),
  ),
});
export type Diagnosis = Read<typeof toDiagnosis>;
const toVerdict = objectOf({ MayStop: flag, Reason: text });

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
