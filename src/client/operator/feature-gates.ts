/** Feature gate endpoints. */
import { call } from "../http/api.ts";
import type { HttpClient, ReadOptions } from "../http/http-client.ts";
import { flag, listOf, number, objectOf, text, type Read } from "../json/reader.ts";

const toGate = objectOf({
  Name: text,
  Stage: text,
  MinVersion: text,
  DefaultEnabled: flag,
  BeforeMinimumVersion: text,
  Description: text,
  Owner: text,
  DesiredEnabled: flag,
  EffectiveEnabled: flag,
  Eligible: flag,
  Source: text,
  Reason: text,
  PolicyIndex: number,
  StatusIndex: number,
});
export type FeatureGateRow = Read<typeof toGate>;

const toSetResponse = objectOf({ Applied: flag, Feature: toGate });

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
