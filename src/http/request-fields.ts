/** Parses path variables, query parameters and JSON bodies into the fields of RPC requests. */
import { must } from "../lib/assert.ts";
import { displayText } from "../lib/bytes/byte-string.ts";
import { parseDuration } from "../lib/duration.ts";
import { DecodeError } from "../lib/errors.ts";
import { parseGoBool } from "../lib/go/bool.ts";
import type { Parameter, Parameters } from "../wire/api/operation.ts";
import type { Fields, PathVariables, RpcBinding } from "../wire/api/rpc-binding.ts";
import type { Entry } from "../wire/api/table.ts";
import type { Codec, JsonValue } from "../wire/schema/codec.ts";
import { fromJsonValue } from "../wire/schema/struct.ts";
import { assertKnownFields, fieldsOf } from "./known-fields.ts";
import { parseJson } from "./respond.ts";
import { checkStrictQuery } from "./errors/strict-query.ts";
import { decodePath, HttpError, type QueryParams, type RoutedRequest } from "./types.ts";
import { parseRfc3339 } from "../lib/text/rfc3339.ts";

/** Returns a parser for the request fields that an operation declares. It throws `HttpError` 400 or `DecodeError`. */
export function declaredFields(
  { path, operation: { query = {}, body: codec, hasStrictQuery } }: Entry,
  { request: inputs = {}, missing }: RpcBinding,
): (request: RoutedRequest) => Promise<Fields> {
  const variablesOf = variableParser(path);
  const readers = Object.entries(inputs).map(([name, input]) => ({ name, read: inputReader(input, query) }));
  const spreadsBody = codec !== undefined && !Object.values(inputs).includes("body");
  return async (request) => {
    if (hasStrictQuery === true) checkStrictQuery(request.query, query);
    const variables = variablesOf(request);
    if (missing !== undefined && Object.values(variables).includes("")) throw new HttpError(400, missing);
    const body =
      codec === undefined ? {} : decodeStrictly(codec as Codec<Fields>, parseJson(await request.body()));
    const fields: Record<string, unknown> = spreadsBody ? { ...body } : {};
    for (const { name, read } of readers) fields[name] = read(variables, request, body);
    return fields;
  };
}

function inputReader(
  input: string | ((path: PathVariables) => unknown),
  parameters: Parameters,
): (variables: PathVariables, request: RoutedRequest, body: Fields) => unknown {
  if (typeof input === "function") return input;
  if (input === "body") return (_variables, _request, body) => body;
  const name = input.replaceAll(/[?{}]/gu, "");
  if (input.startsWith("{")) return (variables) => variables[name];
  const parameter = must(parameters[name], "an input names a declared parameter");
  return (_variables, { query }) => parameterValue(query, name, parameter);
}

/** The last variable may contain slashes. If the path does not match, every variable is "". */
function variableParser(path: string): (request: RoutedRequest) => PathVariables {
  const names = [...path.matchAll(/\{(\w+)\}/gu)].map(([, name = ""]) => name);
  const source = path
    .replace(/^[^{]*/u, "")
    .replace(/\{\w+\}(?!.*\{)/u, "(.*)")
    .replaceAll(/\{\w+\}/gu, "([^/]*)");
  const pattern = new RegExp(`^${source}$`, "su");
  return (request) => {
    const found = pattern.exec(pathSuffix(request));
    const variables: Record<string, string> = {};
    names.forEach((name, at) => (variables[name] = found?.[at + 1] ?? ""));
    return variables;
  };
}

function parameterValue(
  query: QueryParams,
  name: string,
  { kind, isRepeated, isRequired }: Parameter,
): unknown {
  if (isRequired === true && query.get(name) === "") throw new HttpError(400, `Missing ?${name}`);
  if (kind === "time") return parseTime(query, name);
  if (kind === "flag") return query.has(name);
  if (isRepeated === true) return query.all(name);
  const text = query.get(name);
  if (kind === "text") return text;
  if (text === "") return kind === "choice" ? false : 0;
  const value = { choice: parseGoBool, integer: parseCount, duration: parseDuration }[kind](text);
  if (value === undefined) throw new HttpError(400, `Invalid ${name} ${JSON.stringify(text)}`);
  return value;
}

/** Returns 0 for an absent time. Accepts no relative time, since a response is retained until its data changes. */
export function parseTime(query: QueryParams, name: string): number {
  const text = query.get(name);
  if (text === "") return 0;
  // An unescaped plus sign arrives as a space.
  const timeMs = parseRfc3339(text.replace(" ", "+"));
  if (timeMs === undefined) {
    throw new HttpError(400, `Invalid ?${name}: want an RFC 3339 time, such as 2026-01-02T03:04:05Z`);
  }
  return Math.max(1, timeMs);
}

function parseCount(text: string): number | undefined {
  return /^\d{1,15}$/u.test(text) ? Number(text) : undefined;
}

/** Returns the decoded path after the route's pattern. */
export function pathSuffix({ rest }: RoutedRequest): string {
  return displayText(decodePath(rest));
}

/** Decodes JSON and rejects unknown fields at any depth. Throws `DecodeError`, which the app reports as 400. */
export function decodeStrictly<T>(codec: Codec<T>, json: JsonValue): T {
  const known = fieldsOf(codec);
  if (known !== undefined) assertKnownFields(json, known);
  return fromJsonValue(codec, json);
}

/** Reads and decodes a JSON body, for routes whose error differs from the app's "Request decode failed". */
export async function parseBody<T>(
  request: RoutedRequest,
  decode: (json: JsonValue) => T,
  {
    prefix,
    status = 400,
    bytesMax,
  }: { readonly prefix: string; readonly status?: number; readonly bytesMax?: number },
): Promise<T> {
  const body = await request.body(bytesMax);
  try {
    return decode(parseJson(body));
  } catch (error) {
    throw error instanceof DecodeError ? new HttpError(status, `${prefix}: ${error.message}`) : error;
  }
}
