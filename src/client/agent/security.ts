/** An item of the agent's security checklist. */
import { call } from "../http/api.ts";
import type { HttpClient } from "../http/http-client.ts";
import { flag, listOf, objectOf, text, type Read } from "../json/reader.ts";

const toPoint = objectOf({
  /** Stable ID. */
  Name: text,
  /** Name for display; the ID, if the agent sends none. */
  Title: text,
  Open: flag,
  /** Description of the current state. */
  Fact: text,
  /** Setting or action that fixes it. */
  Remedy: text,
});
export type SecurityPoint = Read<typeof toPoint>;

/** The agent's checklist, in its order. */
export async function agentSecurity(client: HttpClient): Promise<readonly SecurityPoint[]> {
  const points = await call(client, "GET /v1/agent/security", { to: listOf(toPoint) });
  return points.map((point) => ({ ...point, Title: point.Title || point.Name }));
}
