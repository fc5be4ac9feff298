/** Handlers of `/v1/operator/feature…`. Source: Consul's HTTP API. */
import { DecodeError } from "../../lib/errors.ts";
import { operatorFeatureGates } from "../../wire/rpc/operator-methods.ts";
import type { Infer } from "../../wire/schema/codec.ts";
import { asObject } from "../../wire/schema/collections.ts";
import { DCSpecificRequest } from "../../wire/structs/common.ts";
import {
  FeatureGate,
  FeatureGateSetting,
  unknownGateText,
  type FeatureGateWrite,
} from "../../wire/structs/feature-gate.ts";
import { callServer, requiredPathName } from "../catalog/discovery.ts";
import { readParams } from "../read-params.ts";
import { decodeStrictly } from "../request-fields.ts";
import { jsonResponse, metaHeaders, parseJson, renderJson } from "../respond.ts";
import { HttpError, type HttpContext, type HttpResponse, type RoutedRequest } from "../types.ts";

const missingName = "Missing feature gate name";

export async function readFeatureGate(request: RoutedRequest, context: HttpContext): Promise<HttpResponse> {
  const name = requiredPathName(request, missingName);
  const args = DCSpecificRequest.make(readParams(request, context));
  const reply = await callServer(request, context, { method: operatorFeatureGates, args });
  const gate = reply.Features?.find(({ Name }) => Name === name);
  if (gate === undefined) throw new HttpError(500, unknownGateText(name));
  return jsonResponse(request, renderJson(FeatureGate, gate), metaHeaders(reply));
}

export async function parseFeatureGate(
  request: RoutedRequest,
): Promise<Partial<Infer<typeof FeatureGateWrite>>> {
  const cas = request.query.has("cas") ? request.query.get("cas") : "0";
  if (!/^\d{1,15}$/u.test(cas)) throw new HttpError(400, `Invalid cas value ${JSON.stringify(cas)}`);
  const Name = requiredPathName(request, missingName);
  const given = asObject(parseJson(await request.body()) ?? {}, "", "api.FeatureGateSetRequest");
  const { Enabled } = decodeStrictly(FeatureGateSetting, given);
  if (Object.values(given).every((value) => value === null)) throw new DecodeError("Enabled is required");
  return { Name, Enabled, ExpectedPolicyIndex: Number(cas) };
}
