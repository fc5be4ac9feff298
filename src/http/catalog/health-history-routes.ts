/** `/v1/health/history` and the routes of the minimum healthy share. Proconsul extensions. */
import * as codes from "../../domain/errors/codes.ts";
import { DecodeError } from "../../lib/errors.ts";
import { healthHistoryApi } from "../../wire/api/health-history.ts";
import type { JsonValue } from "../../wire/schema/codec.ts";
import { fromJsonValue } from "../../wire/schema/struct.ts";
import { HealthFloorSetting, type HealthFloorRequest } from "../../wire/structs/health-floor.ts";
import type { HealthHistoryRequest } from "../../wire/structs/health-history.ts";
import { parseBody } from "../request-fields.ts";
import { requiredPathName } from "./discovery.ts";
import { limitOf } from "../paging.ts";
import { routesOf } from "../table-routes.ts";
import { HttpError, type Route, type RoutedRequest } from "../types.ts";

const transitionsMax = 10_000;
const bodyBytesMax = 4096;

function parseSelector({ query }: RoutedRequest): Partial<HealthHistoryRequest> {
  const selector = {
    Service: query.get("service"),
    ServiceID: query.get("service-id"),
    Node: query.get("node"),
    CheckID: query.get("check"),
    Limit: Math.min(limitOf(query.get("limit")), transitionsMax),
  };
  if (selector.ServiceID !== "" && selector.Node === "") {
    throw new HttpError(400, "?service-id requires ?node");
  }
  return selector;
}

function decodePercent(json: JsonValue): number {
  const { MinHealthyPercent } = fromJsonValue(HealthFloorSetting, json);
  // A misspelled field must not remove the share.
  if (MinHealthyPercent === 0) throw new DecodeError("MinHealthyPercent must be from 1 to 100");
  return MinHealthyPercent;
}

async function parseFloor(request: RoutedRequest): Promise<Partial<typeof HealthFloorRequest.zero>> {
  const Service = requiredPathName(request, "Missing service name");
  const options = { prefix: codes.invalidFloor.text, bytesMax: bodyBytesMax };
  return { Service, MinHealthyPercent: await parseBody(request, decodePercent, options) };
}

export const healthHistoryRoutes: readonly Route[] = routesOf(healthHistoryApi, {
  "/v1/health/history": { GET: { parse: parseSelector } },
  "/v1/health/floor/{service}": { PUT: { parse: parseFloor } },
});
