/** Decodes registration bodies like Go's strict decoder. Field names may be CamelCase or snake_case. */
import { DecodeError } from "../../lib/errors.ts";
import { type JsonObject, type JsonValue, isJsonObject } from "../../wire/schema/codec.ts";
import { fromJsonValue } from "../../wire/schema/struct.ts";
import { CheckDefinition, CheckType } from "../../wire/definitions/check.ts";
import { ServiceDefinition, Weights } from "../../wire/definitions/service.ts";
import { ServiceUpdate } from "../../wire/definitions/service-update.ts";
import { assertKnownFields } from "../known-fields.ts";
import { LeaseRegistration } from "../../wire/leases/structs.ts";
import { type Addressed, takeNamespace } from "../namespaces/tenancy.ts";
import { parseJson } from "../respond.ts";
import type { RoutedRequest } from "../types.ts";

/** Accepted fields of a check, in lowercase. */

const checkNames: ReadonlySet<string> = new Set([
  ...[...CheckType.fieldNames, ...CheckDefinition.fieldNames].map((name) => name.toLowerCase()),
  "args",
]);
const serviceNames: ReadonlySet<string> = new Set([
  ...ServiceDefinition.fieldNames.map((name) => name.toLowerCase()),
  "service",
]);

const leaseNames: ReadonlySet<string> = new Set(LeaseRegistration.fieldNames.map(fold));
const updateNames: ReadonlySet<string> = new Set(["status", "output"]);
const serviceUpdateFields = {
  names: ServiceUpdate.fieldNames,
  inside: { Weights: { names: Weights.fieldNames } },
};
const serviceUpdateBytesMax = 64 * 1024;

export interface CheckBody {
  readonly type: CheckType;
  readonly serviceId: string;
}

/** Parses a check definition. Throws `DecodeError`. */
export async function checkBody(request: RoutedRequest): Promise<Addressed<CheckBody>> {
  return decodeObject(await request.body(), (body) => {
    assertNoFile(body, "check");
    return takeNamespace(request, body).map((fields) => {
      assertKnown(fields, checkNames);
      return {
        type: fromJsonValue(CheckType, withCheckDefaults(fields)),
        serviceId: stringField(fields, "serviceid"),
      };
    });
  });
}

/** Parses a service definition. Throws `DecodeError`. */
export async function serviceBody(request: RoutedRequest): Promise<Addressed<ServiceDefinition>> {
  return decodeObject(await request.body(), (body) => {
    assertNoFile(body, "service");
    return takeNamespace(request, body).map((fields) => {
      assertKnown(fields, serviceNames);
      return fromJsonValue(ServiceDefinition, mapFields(fields, checkMember));
    });
  });
}

/** Parses a lease registration. Throws `DecodeError`. */
export function leaseBody(request: RoutedRequest, bytes: Uint8Array): Addressed<LeaseRegistration> {
  const serviceMember = (name: string, member: JsonValue): JsonValue => {
    if (fold(name) !== "service" || !isJsonObject(member)) return member;
    assertKnown(member, serviceNames);
    return mapFields(member, checkMember);
  };
  return decodeObject(bytes, (body) => {
    return takeNamespace(request, body).map((fields) => {
      assertKnown(fields, leaseNames);
      return fromJsonValue(LeaseRegistration, mapFields(fields, serviceMember));
    });
  });
}

/** Parses a partial update of a service. Throws `DecodeError`. */
export async function serviceUpdateBody(request: RoutedRequest): Promise<ServiceUpdate> {
  return decodeObject(await request.body(serviceUpdateBytesMax), (body) => {
    assertKnownFields(body, serviceUpdateFields);
    return fromJsonValue(ServiceUpdate, body);
  });
}

/** Parses a check update. Throws `DecodeError`. */
export function updateBody(bytes: Uint8Array): { readonly status: string; readonly output: string } {
  return decodeObject(bytes, (body) => {
    assertKnown(body, updateNames);
    return { status: stringField(body, "status"), output: stringField(body, "output") };
  });
}

function decodeObject<T>(bytes: Uint8Array, read: (body: JsonObject) => T): T {
  const body = parseJson(bytes) ?? {};
  if (!isJsonObject(body)) throw new DecodeError("json: cannot unmarshal the body into a Go struct");
  return read(body);
}

/** Applies check defaults to a service's `Check` or `Checks` field. Throws `DecodeError` for unknown fields. */
function checkMember(name: string, member: JsonValue): JsonValue {
  const complete = (check: JsonValue): JsonValue => {
    if (!isJsonObject(check)) return check;
    assertKnown(check, checkNames);
    return withCheckDefaults(check);
  };
  const folded = fold(name);
  if (folded === "connect") return withSidecarDefaults(name, member);
  if (folded === "check") return complete(member);
  return folded === "checks" && Array.isArray(member) ? member.map(complete) : member;
}

/** Applies check defaults below `Connect.SidecarService`. An H2 ping without TLS settings stays plaintext there. */
function withSidecarDefaults(name: string, member: JsonValue): JsonValue {
  const folded = fold(name);
  if (folded === "checks" && Array.isArray(member)) {
    return member.map((check: JsonValue) => withSidecarDefaults("check", check));
  }
  if (!isJsonObject(member)) return member;
  if (folded === "check") {
    const hasTls = Object.entries(member).some(
      ([key, value]) => fold(key).startsWith("tls") && Boolean(value),
    );
    return hasTls ? withCheckDefaults(member) : member;
  }
  return folded === "connect" || folded === "sidecarservice"
    ? mapFields(member, withSidecarDefaults)
    : member;
}

function mapFields(body: JsonObject, map: (name: string, member: JsonValue) => JsonValue): JsonObject {
  return Object.fromEntries(Object.entries(body).map(([name, member]) => [name, map(name, member)]));
}

/** H2PING checks use TLS by default. */
function withCheckDefaults(check: JsonObject): JsonObject {
  const names = Object.keys(check).map(fold);
  const isPing = stringField(check, "h2ping") !== "";
  return isPing && !names.includes("h2pingusetls") ? { ...check, H2PingUseTLS: true } : check;
}

/** Normalizes a field name: case and underscores are ignored. */
function fold(name: string): string {
  return name.replaceAll("_", "").toLowerCase();
}

/** Rejects a configuration file that is sent as the body: it wraps the definition in a key. */
function assertNoFile(body: JsonObject, wrapper: "service" | "check"): void {
  for (const [name, value] of Object.entries(body)) {
    if (![wrapper, `${wrapper}s`].includes(fold(name)) || typeof value !== "object" || value === null) {
      continue;
    }
    const hint = `send the ${wrapper} itself, not a configuration file`;
    throw new DecodeError(`json: unknown field ${JSON.stringify(name)}: ${hint}`);
  }
}

function assertKnown(body: JsonObject, names: ReadonlySet<string>): void {
  for (const name of Object.keys(body)) {
    if (!names.has(fold(name))) throw new DecodeError(`json: unknown field ${JSON.stringify(name)}`);
  }
}

function stringField(body: JsonObject, wanted: string): string {
  for (const [name, value] of Object.entries(body)) {
    if (fold(name) !== wanted || value === null) continue;
    if (typeof value !== "string") {
      throw new DecodeError(`json: cannot unmarshal ${name} into Go value of type string`);
    }
    return value.toWellFormed();
  }
  return "";
}
