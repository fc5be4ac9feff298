/** Agent metrics. */
import type { HttpClient } from "../http/http-client.ts";
import { linesOf } from "../http/lines.ts";
import { listOf, mapOf, number, objectOf, text, type Read } from "../json/reader.ts";
import { apiRoute } from "../http/route.ts";

const toGauge = objectOf({ Name: text, Value: number, Labels: mapOf(text) });
const toSample = objectOf({
  Name: text,
  Count: number,
  Rate: number,
  Sum: number,
  Min: number,
  Max: number,
  Mean: number,
  Stddev: number,
  Labels: mapOf(text),
});
export const toMetrics = objectOf({
  /** As Go prints it: `2026-12-21 23:54:10 +0000 UTC`. */
  Timestamp: text,
  Gauges: listOf(toGauge),
  Counters: listOf(toSample),
  Samples: listOf(toSample),
});
/** The metrics of one interval. */
export type Metrics = Read<typeof toMetrics>;

/** Streams each interval's metrics until either side closes. */
export async function* agentMetricsStream(client: HttpClient, signal: AbortSignal): AsyncGenerator<Metrics> {
  const { body } = await client.request({ ...apiRoute("GET /v1/agent/metrics/stream"), signal });
  for await (const line of linesOf(body)) if (line !== "") yield toMetrics(JSON.parse(line));
}
