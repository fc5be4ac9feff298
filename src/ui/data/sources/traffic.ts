/** Sources for traffic metrics from Prometheus. */
import { anyValue, listOf, mapOf, objectOf, text, type Read } from "../../../client/json/reader.ts";
import type { Reading, ReadOptions } from "../../../client/http/http-client.ts";
import { read } from "../../../client/http/indexed-read.ts";
import { apiRoute } from "../../../client/http/route.ts";
import { rateQueries, samplesIn, type Rates, type Sample } from "../../model/map/rates.ts";
import { figureIn, trafficQueries, type Figure } from "../../model/mesh/traffic.ts";
import type { AgentApi, Source } from "../live.ts";

const toResult = listOf(objectOf({ metric: mapOf(text), value: listOf(anyValue) }));
const toAnswer = objectOf({ data: objectOf({ result: toResult }) });

/** Runs an instant query through the agent's metrics proxy. */
async function queryMetrics(
  agent: AgentApi,
  query: string,
  options: ReadOptions,
): Promise<Read<typeof toResult>> {
  const request = {
    ...apiRoute("GET /v1/internal/ui/metrics-proxy/{path}", { path: "api/v1/query" }),
    query: { query },
  };
  return (await read(agent, request, { ...options, to: toAnswer })).value.data.result;
}

export type Traffic = Readonly<Partial<Record<Figure, number>>>;

export function trafficOf(about: Parameters<typeof trafficQueries>[0]): Source<Traffic> {
  return {
    key: `traffic:${JSON.stringify(about)}`,
    topics: [],
    pollIntervalMs: 10_000,
    read: async (agent, options) => {
      const figures = await Promise.all(
        Object.entries(trafficQueries({ ...about, namespace: agent.namespace ?? "" })).map(
          async ([name, query]) => [name, figureIn(await queryMetrics(agent, query, options))] as const,
        ),
      );
      return { value: Object.fromEntries(figures.filter(([, figure]) => figure !== undefined)), index: "0" };
    },
  };
}

/** Reads the rates of all calls from a datacenter. */
export async function readRates(
  agent: AgentApi,
  datacenter: string,
  options: ReadOptions,
): Promise<Reading<Rates>> {
  const send = async (query: string): Promise<readonly Sample[]> =>
    samplesIn(await queryMetrics(agent, query, options), agent.namespace);
  const queries = rateQueries(datacenter, agent.namespace);
  const [requests, forbidden, rejected] = await Promise.all([
    send(queries.requests),
    send(queries.forbidden),
    send(queries.rejected),
  ]);
  return { value: { requests, forbidden, rejected }, index: "0" };
}
