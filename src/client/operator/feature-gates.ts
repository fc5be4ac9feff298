/** Feature gate endpoints. */
import * as wireFeatureGate from "../../wire/structs/feature-gate.ts";
import { call } from "../http/api.ts";
import type { HttpClient, ReadOptions } from "../http/http-client.ts";
import { listOf, type Read } from "../json/reader.ts";
import { readerOf } from "../json/derive.ts";

const toGate = readerOf(wireFeatureGate.FeatureGate);
export type FeatureGateRow = Read<typeof toGate>;

const toSetResponse = readerOf(wireFeatureGate.FeatureGateSetResponse);

export function listFeatureGates(
  client: HttpClient,
  options: ReadOptions,
): Promise<readonly FeatureGateRow[]> {
  return call(client, "GET /v1/operator/features", { ...options, to: listOf(toGate) });
}

export function readFeatureGate(
  client: HttpClient,
  name: string,
  options: ReadOptions,
): Promise<FeatureGateRow> {
  return call(client, "GET /v1/operator/feature/{name}", { ...options, name, to: toGate });
}

/** `cas` is the expected policy index; 0 writes unconditionally. */
export function setFeatureGate(
  client: HttpClient,
  name: string,
  { isEnabled, cas }: { readonly isEnabled: boolean; readonly cas: number },
): Promise<Read<typeof toSetResponse>> {
  const given = { name, query: { cas: cas || undefined }, json: { Enabled: isEnabled }, to: toSetResponse };
  return call(client, "PUT /v1/operator/feature/{name}", given);
}
