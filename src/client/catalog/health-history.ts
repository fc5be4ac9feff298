/** The health history and the minimum healthy share. Requires Proconsul agents and servers. */
import * as wireHealthHistory from "../../wire/structs/health-history.ts";
import * as wireHealthFloor from "../../wire/structs/health-floor.ts";
import { callIndexed, send } from "../http/api.ts";
import type { HttpClient, Reading, ReadOptions } from "../http/http-client.ts";
import { readWithHeaders } from "../http/indexed-read.ts";
import { instant, listOf, type Read } from "../json/reader.ts";
import { apiRoute } from "../http/route.ts";
import { readerOf } from "../json/derive.ts";

const toTransition = readerOf(wireHealthHistory.HealthTransition, {
  /** Unix milliseconds; `undefined` if unknown. */
  Time: instant,
});
/** One status change of a check. */
export type Transition = Read<typeof toTransition>;

/** Selects transitions; an absent or empty selector matches all. */
export interface TransitionSelector {
  readonly service?: string;
  readonly node?: string;
  readonly serviceId?: string;
  readonly check?: string;
  readonly limit?: number;
}

export interface HealthHistory {
  /** Newest first. */
  readonly transitions: readonly Transition[];
  /** Count regardless of the limit. */
  readonly total: number;
  /** False while a server keeps no history. */
  readonly isRecording: boolean;
}

/** Lists the last status changes of checks. A Consul agent answers 404. */
export async function healthHistory(
  client: HttpClient,
  { service, node, serviceId, check, limit }: TransitionSelector,
  options: ReadOptions = {},
): Promise<Reading<HealthHistory>> {
  const query = {
    service: service || undefined,
    node: node || undefined,
    "service-id": serviceId || undefined,
    check: check || undefined,
    limit: limit?.toString(),
  };

  return readWithHeaders(
    client,
    { ...apiRoute("GET /v1/health/history"), query },
    {
      ...options,
      to: (json, reply) => ({
        transitions: listOf(toTransition)(json),
        total: Number(reply.header("x-proconsul-total-count")),
        isRecording: reply.header("x-proconsul-history") === "on",
      }),
    },
  );
}

const toFloor = readerOf(wireHealthFloor.HealthFloor);
/** A service's minimum healthy share, and the failing instances that it keeps. */
export type HealthFloor = Read<typeof toFloor>;

/** Lists the minimum healthy shares; with a service, only its own. */
export function healthFloors(
  client: HttpClient,
  service: string,
  options: ReadOptions = {},
): Promise<Reading<readonly HealthFloor[]>> {
  const query = { service: service || undefined };
  return callIndexed(client, "GET /v1/health/floors", { ...options, query, to: listOf(toFloor) });
}

/** Sets a service's minimum healthy share; 0 removes it. */
export function setHealthFloor(
  client: HttpClient,
  service: string,
  MinHealthyPercent: number,
): Promise<void> {
  if (MinHealthyPercent === 0) return send(client, "DELETE /v1/health/floor/{service}", { service });
  return send(client, "PUT /v1/health/floor/{service}", { service, json: { MinHealthyPercent } });
}
