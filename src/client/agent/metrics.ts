/** Agent metrics. */
import * as wireResponses from "../../wire/api/responses.ts";
import type { HttpClient } from "../http/http-client.ts";
import { linesOf } from "../http/lines.ts";
import type { Read } from "../json/reader.ts";
import { apiRoute } from "../http/route.ts";
import { readerOf } from "../json/derive.ts";

export const toMetrics = readerOf(wireResponses.AgentMetrics, { Points: false });
/** The metrics of one interval. */
export type Metrics = Read<typeof toMetrics>;

/** Streams each interval's metrics until either side closes. */
export async function* agentMetricsStream(client: HttpClient, signal: AbortSignal): AsyncGenerator<Metrics> {
  const { body } = await client.request({ ...apiRoute("GET /v1/agent/metrics/stream"), signal });
  for await (const line of linesOf(body)) if (line !== "") yield toMetrics(JSON.parse(line));
}
