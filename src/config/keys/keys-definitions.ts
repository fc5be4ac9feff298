/**
 * Keys of service and check definitions, derived from the fields of their structs.
 *
 * In a path, `[]` is any list element and `<name>` any object key.
 */
import { assert, must } from "../../lib/assert.ts";
import type { Codec, Form, ScalarKind } from "../../wire/schema/codec.ts";
import { CheckDefinition } from "../../wire/definitions/check.ts";
import { ConnectProxyConfig } from "../../wire/definitions/proxy.ts";
import { ServiceDefinition } from "../../wire/definitions/service.ts";
import type { KeyType } from "./key-row.ts";

/** JSON type of a field: a key type, `stringLists` (a map of string lists) or `proxy`. */
export type FieldType = KeyType | "stringLists" | "proxy";

/** Path in a file, JSON type, and HTTP API name of the last path segment. */
export type FieldRow = readonly [path: string, type: FieldType, apiName: string];

/** Structs with a table of their own. */
const definitionTypes: ReadonlyMap<string, FieldType> = new Map([
  ["CheckType", "check"],
  ["ServiceDefinition", "service"],
  ["ConnectProxyConfig", "proxy"],
]);

function formOf(codec: Codec<unknown>): Form {
  return must(codec.form, "definitions consist of what files can say");
}

/** Scalar kinds that files can express. Definitions have no fields of other kinds. */
const scalarTypes: Readonly<Partial<Record<ScalarKind, FieldType>>> = {
  text: "string",
  bool: "bool",
  int: "int",
  float: "float",
  duration: "duration",
  any: "object",
};

/** Returns the type of a leaf field, or `undefined` if the field has nested rows. */
function fieldType(form: Form): FieldType | undefined {
  if (form.kind === "struct") return definitionTypes.get(form.name);
  if (form.kind !== "list" && form.kind !== "map") return scalarTypes[form.kind];
  const item = fieldType(formOf(form.item));
  if (item === "check") return "checks";
  if (form.kind === "list") return item === "string" ? "strings" : undefined;
  if (item === "strings") return "stringLists";
  return item === "string" ? "map" : item;
}

function rowsBelow(codec: Codec<unknown>, prefix: string): readonly FieldRow[] {
  const form = formOf(codec);
  if (form.kind === "list") return rowsBelow(form.item, `${prefix}[]`);
  if (form.kind === "map") return rowsBelow(form.item, `${prefix}.<name>`);
  assert(form.kind === "struct", "only objects have fields");
  return form.members.flatMap(({ name, file, codec: member }): readonly FieldRow[] => {
    if (file === null) return [];
    const path = prefix === "" ? file : `${prefix}.${file}`;
    const type = fieldType(formOf(member));
    return type === undefined ? rowsBelow(member, path) : [[path, type, name]];
  });
}

export const checkFields = rowsBelow(CheckDefinition, "");
export const serviceFields = rowsBelow(ServiceDefinition, "");
/** Fields of a service's proxy. `expose.port` is accepted and ignored, as in Consul. */
export const proxyFields: readonly FieldRow[] = [
  ...rowsBelow(ConnectProxyConfig, ""),
  ["expose.port", "int", "Port"],
];

/** Service fields of Consul 1.17 to 2.1: path, JSON type and help text. The HTTP API does not accept them. */
export const newerServiceFields: readonly (readonly [path: string, type: FieldType, help: string])[] = [
  ["partition", "string", "Must be `default`."],
  ["locality", "object", "Enterprise only; ignored with a warning."],
];

/** Alternative spellings of check fields, in lowercase. */
export const checkAliases: Readonly<Record<string, string>> = {
  serviceid: "service_id",
  scriptargs: "args",
  dockercontainerid: "docker_container_id",
  tlsskipverify: "tls_skip_verify",
  deregistercriticalserviceafter: "deregister_critical_service_after",
};
