/** An item of the agent's security checklist. */
import * as wireResponses from "../../wire/api/responses.ts";
import { call } from "../http/api.ts";
import type { HttpClient } from "../http/http-client.ts";
import { listOf, type Read } from "../json/reader.ts";
import { readerOf } from "../json/derive.ts";

const toPoint = readerOf(wireResponses.SecurityPoint);
export type SecurityPoint = Read<typeof toPoint>;

/** The agent's checklist, in its order. */
export async function agentSecurity(client: HttpClient): Promise<readonly SecurityPoint[]> {
  const points = await call(client, "GET /v1/agent/security", { to: listOf(toPoint) });
  return points.map((point) => ({ ...point, Title: point.Title || point.Name }));
}
