/** Helpers that handlers share: JSON in and out, and the meta headers of reads. */
import type { SlicedWork, SlicedItems } from "../lib/async/sliced-work.ts";
import { joinBytes } from "../lib/bytes/join-bytes.ts";
import { DecodeError } from "../lib/errors.ts";
import { decodeText } from "../lib/text/text-file.ts";
import { isJsonArray, type Codec, type JsonValue } from "../wire/schema/codec.ts";
import { indentSliced, indentParts } from "../wire/schema/indent-sliced.ts";
import { jsonText, JsonWriter, writePretty } from "../wire/schema/json-writer.ts";
import { parseFirstJson } from "../wire/schema/parse-json.ts";
import { readHeaders, type ReadMeta } from "./read-headers.ts";
import type { HttpBody, HttpResponse, RoutedRequest } from "./types.ts";
import { jsonParts } from "../wire/schema/json-sliced.ts";
import { buildBody } from "./scheduling/large-body.ts";

/** Returns the query metadata headers, including the effective consistency. */
export function metaHeaders(meta: ReadMeta & { readonly ConsistencyLevel: string }): Record<string, string> {
  return {
    ...readHeaders(meta),
    "X-Consul-Effective-Consistency": meta.ConsistencyLevel === "" ? "leader" : meta.ConsistencyLevel,
  };
}

const utf8 = new TextEncoder();
const jsonHeaders = Object.freeze({ "Content-Type": "application/json" });

/** Builds a response from rendered JSON, indented if requested. */
export function jsonResponse(
  request: RoutedRequest,
  json: string,
  headers?: Readonly<Record<string, string>>,
): HttpResponse {
  const body = request.isPretty ? indentJson(json) : json;
  return {
    status: 200,
    headers: headers === undefined ? jsonHeaders : { "Content-Type": "application/json", ...headers },
    body,
  };
}

/** Like `jsonResponse`, for an immutable value of any size. A large one takes turns and memory. */
export function valueResponse<T>(
  request: RoutedRequest,
  [codec, value]: readonly [Codec<T>, NoInfer<T>],
  headers?: Readonly<Record<string, string>>,
): HttpResponse | Promise<HttpResponse> {
  const json = jsonParts(codec, value);
  if (typeof json === "string") return jsonResponse(request, json, headers);
  const building = buildBody(request.job, request.isPretty ? prettyParts(json) : json);
  return building.then((body) => ({ status: 200, headers: { ...jsonHeaders, ...headers }, body }));
}

function* prettyParts(parts: SlicedItems<Uint8Array>): SlicedItems<Uint8Array> {
  yield* indentParts(parts);
  yield utf8.encode("\n");
}

/** Like `indentJson`, in steps. */
export function* prettySliced(json: Uint8Array): SlicedWork<Uint8Array> {
  return joinBytes([...(yield* indentSliced(json)), utf8.encode("\n")]);
}

export function plainResponse(
  status: number,
  body: HttpBody,
  headers: Readonly<Record<string, string>> = {},
): HttpResponse {
  return {
    status,
    headers: body === "" ? headers : { "Content-Type": "text/plain; charset=utf-8", ...headers },
    body,
  };
}

/** Capitalizes a header name as Go does. Some scripts compare names case-sensitively. */
export function canonicalName(name: string): string {
  return name.replace(/[^-]+/gu, (part) => part.slice(0, 1).toUpperCase() + part.slice(1).toLowerCase());
}

/** Builds a 301 redirect with the same body as Go's server. */
export function redirectTo(path: string, search: string): HttpResponse {
  const target = `${path}${search === "" ? "" : `?${search}`}`;
  const shown = target.replaceAll("&", "&amp;").replaceAll('"', "&#34;").replaceAll("<", "&lt;");
  return {
    status: 301,
    headers: { "Content-Type": "text/html; charset=utf-8", Location: target },
    body: `<a href="${shown}">Moved Permanently</a>.\n\n`,
  };
}

/** Indents JSON by four spaces and appends a newline. Numbers and strings are unchanged. */
export function indentJson(json: string): string {
  return JsonWriter.render(writeRaw, json, (compact) => jsonText(writePretty, compact));
}

function writeRaw(writer: JsonWriter, json: string): void {
  writer.raw(json);
}

/** Parses a JSON body. Integers beyond 53 bits stay exact. Throws `DecodeError` with Go's messages. */
export function parseJson(bytes: Uint8Array): JsonValue {
  const value = parseFirstJson(decodeText(bytes));
  if (bytes.length > objectsFree) {
    limitObjects(value, objectsFree + Math.floor(bytes.length / bytesPerObject));
  }
  return value;
}

/** Each object of a body becomes a struct with all its fields, so `[{},{},…]` would grow several hundred times. */
const objectsFree = 16_384;
const bytesPerObject = 32;

/** Counts the objects and lists that have a sibling. Nesting has limits of its own. */
function limitObjects(root: JsonValue, countMax: number): void {
  const stack = [root];
  let count = 0;
  for (let value = stack.pop(); value !== undefined; value = stack.pop()) {
    if (typeof value !== "object" || value === null) continue;
    const before = stack.length;
    const isList = isJsonArray(value);
    // A null in a list of structs becomes a struct too.
    for (const item of isJsonArray(value) ? value : Object.values(value)) {
      if (typeof item === "object" && (isList || item !== null)) stack.push(item);
    }
    count += Math.max(0, stack.length - before - 1);
    if (count > countMax) throw new DecodeError(`the body has more than ${countMax} objects and lists`);
  }
}

/** Renders a value with its schema. */
export function renderJson<T>(codec: Codec<T>, value: T): string {
  return codec.json(value);
}
