/** The assignment of external checks to agents. */
import * as wireExternalChecks from "../../wire/structs/external-checks.ts";
import { call } from "../http/api.ts";
import type { HttpClient } from "../http/http-client.ts";
import { listOf, type Read } from "../json/reader.ts";
import { pickOf, readerOf } from "../json/derive.ts";

const toMonitor = pickOf(wireExternalChecks.ExternalMonitor, { Node: true, Problem: true });
const toCheck = readerOf(wireExternalChecks.ExternalCheck, { ServiceID: false });

export interface ExternalChecksReport {
  readonly monitors: readonly Read<typeof toMonitor>[];
  readonly checks: readonly Read<typeof toCheck>[];
}

export async function externalChecks(client: HttpClient): Promise<ExternalChecksReport> {
  const to = readerOf(wireExternalChecks.ExternalChecks, {
    Monitors: listOf(toMonitor),
    Checks: listOf(toCheck),
  });
  const { Monitors, Checks } = await call(client, "GET /v1/operator/external-checks", { to });
  return { monitors: Monitors, checks: Checks };
}
