/** The last hour of an agent's main metrics. Requires a Proconsul agent. */
import * as wireResponses from "../../wire/api/responses.ts";
import { parseGoDurationMs } from "../../lib/go/duration.ts";
import type { HttpClient, Reading, ReadOptions } from "../http/http-client.ts";
import { read } from "../http/indexed-read.ts";
import { instant, listOf, mapOf, number, text } from "../json/reader.ts";
import { apiRoute } from "../http/route.ts";
import { readerOf } from "../json/derive.ts";

/** Series at equal intervals, oldest first. `null` is a gap. */
export interface TimeSeries {
  readonly startMs: number;
  readonly stepMs: number;
  readonly values: Readonly<Record<string, readonly (number | null)[]>>;
}

const toHistory = readerOf(wireResponses.MetricsHistory, {
  Start: instant,
  Interval: text,
  Series: mapOf(listOf((json) => (json === null ? null : number(json)))),
});

export function agentMetricsHistory(
  client: HttpClient,
  options: ReadOptions = {},
): Promise<Reading<TimeSeries>> {
  const to = (json: unknown): TimeSeries => {
    const { Start = 0, Interval, Series } = toHistory(json);
    return { startMs: Start, stepMs: parseGoDurationMs(Interval), values: Series };
  };
  return read(client, apiRoute("GET /v1/agent/metrics/history"), { ...options, to });
}
