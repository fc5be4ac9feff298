/** An hour of each service's or node's health. Requires Proconsul agents and servers. */
import type { HttpClient, Reading, ReadOptions } from "../http/http-client.ts";
import { readWithHeaders } from "../http/indexed-read.ts";
import { listOf, number, objectOf, text, type Read } from "../json/reader.ts";
import { apiRoute } from "../http/route.ts";

const toTimeline = objectOf({ Name: text, Statuses: text, RecentChanges: number });
export type HealthTimeline = Read<typeof toTimeline>;

/** Lists those with a failure or their registration in the hour; `null` while no history is recorded. */
export function healthTimelines(
  client: HttpClient,
  { untilMs, of }: { readonly untilMs: number; readonly of: "services" | "nodes" },
  options: ReadOptions = {},
): Promise<Reading<readonly HealthTimeline[] | null>> {
  const query = { until: new Date(untilMs).toISOString(), new: "", nodes: of === "nodes" ? "" : undefined };
  return readWithHeaders(
    client,
    { ...apiRoute("GET /v1/health/timelines"), query },
    {
      ...options,
      to: (json, reply) => (reply.header("x-proconsul-history") === "on" ? listOf(toTimeline)(json) : null),
    },
  );
}
