/** Source for a service's traffic over time, from Prometheus. */
import type { TimeSeries } from "../../../client/agent/metrics-history.ts";
import { read } from "../../../client/http/indexed-read.ts";
import { anyValue, listOf, objectOf } from "../../../client/json/reader.ts";
import { apiRoute } from "../../../client/http/route.ts";
import { trafficQueries } from "../../model/mesh/traffic.ts";
import type { Source } from "../live.ts";

const toMatrix = objectOf({
  data: objectOf({ result: listOf(objectOf({ values: listOf(listOf(anyValue)) })) }),
});
const stepCount = 180;

/** Reads the HTTP series, or the TCP series if the proxies have counted no requests. */
export function trafficHistoryOf(
  about: { readonly service: string; readonly datacenter: string },
  spanMs: number,
): Source<TimeSeries> {
  const stepMs = spanMs / stepCount;
  return {
    key: `traffic history ${spanMs} ${JSON.stringify(about)}`,
    topics: [],
    pollIntervalMs: 15_000,
    read: async (agent, options) => {
      const startMs = Math.floor(Date.now() / stepMs) * stepMs - spanMs;
      const range = {
        start: String(startMs / 1000),
        end: String((startMs + spanMs) / 1000),
        step: String(stepMs / 1000),
      };

      const readSeries = async ([name, query]: [string, string]): Promise<[string, (number | null)[]]> => {
        const request = {
          ...apiRoute("GET /v1/internal/ui/metrics-proxy/{path}", { path: "api/v1/query_range" }),
          query: { query, ...range },
        };
        const [series] = (await read(agent, request, { ...options, to: toMatrix })).value.data.result;

        const byTime = new Map(
          series?.values.map(([seconds, value]) => [Number(seconds) * 1000, Number(value)]),
        );
        const values = Array.from(
          { length: stepCount + 1 },
          (_, at) => byTime.get(startMs + at * stepMs) ?? Number.NaN,
        );
        return [name, values.map((value) => (Number.isFinite(value) ? value : null))];
      };

      for (const protocol of ["http", "tcp"]) {
        const found = await Promise.all(
          Object.entries(trafficQueries({ ...about, protocol, namespace: agent.namespace ?? "" })).map(
            readSeries,
          ),
        );
        if (found.some(([, values]) => values.some((value) => value !== null))) {
          return { value: { startMs, stepMs, values: Object.fromEntries(found) }, index: "0" };
        }
      }
      return { value: { startMs, stepMs, values: {} }, index: "0" };
    },
  };
}
