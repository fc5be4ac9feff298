/** An hour of each service's or node's health. Requires Proconsul agents and servers. */
import * as wireActivityMethods from "../../wire/rpc/activity-methods.ts";
import type { HttpClient, Reading, ReadOptions } from "../http/http-client.ts";
import { readWithHeaders } from "../http/indexed-read.ts";
import { listOf, type Read } from "../json/reader.ts";
import { apiRoute } from "../http/route.ts";
import { readerOf } from "../json/derive.ts";

const toTimeline = readerOf(wireActivityMethods.HealthTimeline);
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
