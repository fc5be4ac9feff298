/** The assignment of external checks to agents. */
import { call } from "../http/api.ts";
import type { HttpClient } from "../http/http-client.ts";
import { listOf, objectOf, text, type Read } from "../json/reader.ts";

const toMonitor = objectOf({ Node: text, Problem: text });
const toCheck = objectOf({ Node: text, CheckID: text, Status: text, Monitor: text, Reason: text });

export interface ExternalChecksReport {
  readonly monitors: readonly Read<typeof toMonitor>[];
  readonly checks: readonly Read<typeof toCheck>[];
}

export async function externalChecks(client: HttpClient): Promise<ExternalChecksReport> {
  const to = objectOf({ Monitors: listOf(toMonitor), Checks: listOf(toCheck) });
  const { Monitors, Checks } = await call(client, "GET /v1/operator/external-checks", { to });
  return { monitors: Monitors, checks: Checks };
}
