/** Partial updates of a service on the agent, or of one with a lease. */
import * as wireServiceUpdate from "../../wire/definitions/service-update.ts";
import { call } from "../http/api.ts";
import type { HttpClient } from "../http/http-client.ts";
import { readerOf } from "../json/derive.ts";
import type { Read } from "../json/reader.ts";
import type { JsonRecord } from "../json/shape.ts";

const toUpdatedService = readerOf(wireServiceUpdate.UpdatedService);
export type UpdatedService = Read<typeof toUpdatedService>;

export function updateAgentService(
  client: HttpClient,
  id: string,
  json: JsonRecord,
): Promise<UpdatedService> {
  return call(client, "PUT /v1/agent/service-update/{id}", { id, json, to: toUpdatedService });
}

export function updateLeasedService(
  client: HttpClient,
  id: string,
  json: JsonRecord,
): Promise<UpdatedService> {
  return call(client, "PUT /v1/lease/update/{id}", { id, json, to: toUpdatedService });
}
