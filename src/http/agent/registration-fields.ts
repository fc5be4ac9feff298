/** Parses catalog write bodies, rejecting unknown fields. */
import { DecodeError } from "../../lib/errors.ts";
import { snakeCase } from "../../lib/text/snake-case.ts";
import { registrationProblem } from "../../wire/definitions/input-rules.ts";
import { type Addressed, takeNamespace } from "../namespaces/tenancy.ts";
import { HttpError, type RoutedRequest } from "../types.ts";
import type { Codec, Infer, JsonValue } from "../../wire/schema/codec.ts";
import { str } from "../../wire/schema/scalars.ts";
import { fromJsonValue } from "../../wire/schema/struct.ts";
import {
  DeregisterRequest,
  deregistrationMembers,
  HealthCheck,
  RegisterRequest,
} from "../../wire/structs/catalog.ts";
import { CoordinateUpdateRequest } from "../../wire/structs/operator.ts";
import { NodeService, addressingFields, traitFields } from "../../wire/definitions/service.ts";
import { assertKnownFields, type KnownFields } from "../known-fields.ts";
import { parseJson } from "../respond.ts";

/** Fields of Consul's struct that are accepted but not decoded into the request. */
const passedOver = ["PeerName", "Locality"];
/** Internal fields that clients may not set. */
const ownOnly: readonly string[] = ["LastTransition"];

const checkFields: KnownFields = {
  names: HealthCheck.fieldNames.filter((name) => !ownOnly.includes(name)),
};
const serviceFields: KnownFields = {
  names: [...NodeService.fieldNames, ...Object.keys({ ...addressingFields, ...traitFields }).map(snakeCase)],
};
const registerFields: KnownFields = {
  names: [...RegisterRequest.fieldNames, ...passedOver],
  inside: { Service: serviceFields, Check: checkFields, Checks: checkFields },
};

/** Parses a registration. Throws `DecodeError`, or `HttpError` 500 if it has a `PeerName`. */
export async function parseRegistration(request: RoutedRequest): Promise<Addressed<RegisterRequest>> {
  return takeNamespace(request, parseJson(await request.body())).map(decodeRegistration);
}

function decodeRegistration(json: JsonValue): RegisterRequest {
  const registration = decode(RegisterRequest, json, registerFields);
  if (parsePeerName(json) !== "") throw new HttpError(500, "cannot register requests with PeerName in them");
  const problem = registration.Service === null ? undefined : registrationProblem(registration.Service);
  if (problem !== undefined) throw new DecodeError(`Service.${problem}`);
  return registration;
}

/** Reads `PeerName` from a body; the struct's own field is for RPC only. Throws `DecodeError`. */
function parsePeerName(json: JsonValue): string {
  const named = Object.entries(json ?? {}).find(([name]) => name.toLowerCase() === "peername");
  return named === undefined ? "" : str.fromJson(named[1], "PeerName");
}

/** Parses a deregistration request. Throws `DecodeError`. */
export async function parseDeregistration(request: RoutedRequest): Promise<Addressed<DeregisterRequest>> {
  const names = [...Object.keys(deregistrationMembers), "PeerName", "Address"];
  return takeNamespace(request, parseJson(await request.body())).map((json) => ({
    ...decode(DeregisterRequest, json, { names }),
    PeerName: parsePeerName(json),
  }));
}

/** Parses a coordinate update. Throws `DecodeError`. */
export async function parseCoordinateUpdate(
  request: RoutedRequest,
): Promise<Infer<typeof CoordinateUpdateRequest>> {
  const names = [...CoordinateUpdateRequest.fieldNames, "Partition"];
  return decode(CoordinateUpdateRequest, parseJson(await request.body()), { names });
}

function decode<T>(codec: Codec<T>, json: JsonValue, fields: KnownFields): T {
  assertKnownFields(json, fields);
  return fromJsonValue(codec, json);
}
