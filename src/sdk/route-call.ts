/** Converts a path template and parameters into a request of the underlying client. */
import type { ApiRequest } from "../client/http/http-client.ts";
import type { RoutePath, RoutePrefix } from "../client/http/route.ts";
import type { QueryParameters } from "../client/http/url.ts";
import type { ApiPath } from "../wire/api/table.ts";
import type { Method } from "./calls.ts";
import type { CallDefaults } from "./options.ts";

/** `parameters` holds path variables, query parameters and `body`. */
export interface RouteCall {
  readonly method: Method;
  /** Path template, as in the route table. */
  readonly path: string;
  readonly parameters: Readonly<Record<string, unknown>>;
}

/** Validates at run time, since JavaScript callers have no types. Throws `TypeError`. */
export function toRequest(
  { method, path, parameters }: RouteCall,
  consistency: CallDefaults["consistency"],
): ApiRequest {
  const { body, ...rest } = parameters;
  const inQuery = new Map(Object.entries(rest));
  const filled = path.replaceAll(/\{(\w+)\}/gu, (_, name: string) => {
    const value = inQuery.get(name);
    inQuery.delete(name);
    return segment(value, `${method} ${path}: ${name}`, path.startsWith("/v1/kv/" satisfies RoutePrefix));
  });
  const query: Record<string, string | readonly string[] | undefined> = {};
  if (method === "GET" && consistency !== undefined && consistency !== "default") query[consistency] = "";
  for (const [name, value] of inQuery) query[name] = toQuery(value as QueryValue);
  return {
    method,
    path: filled as ApiPath,
    query: query as QueryParameters,
    // The body of a 404 decides whether it is an empty result or an error.
    accept: [200, 404],
    ...toBody(body),
  };
}

/** Rejects `.` and `..` segments, which `fetch` would normalize away. The transport preserves them in KV keys. */
function segment(value: unknown, where: string, isKey: boolean): string {
  if (typeof value !== "string") throw new TypeError(`${where} is missing`);
  if (!isKey && /(?:^|\/)\.\.?(?:\/|$)/u.test(value)) throw new TypeError(`${where} cannot be ${value}`);
  return value;
}

type QueryValue = string | number | bigint | boolean | readonly string[] | null | undefined;

/** A boolean parameter is true by its presence, whatever its value. */
function toQuery(value: QueryValue): string | readonly string[] | undefined {
  if (value === undefined || value === null || value === false) return undefined;
  if (value === true) return "";
  return typeof value === "object" ? value : String(value);
}

function toBody(body: unknown): Pick<ApiRequest, "body" | "json"> {
  if (body === undefined) return {};
  if (typeof body === "string") return { body: new TextEncoder().encode(body) };
  // `instanceof` fails across realms, such as in Jest.
  if (ArrayBuffer.isView(body)) {
    return { body: new Uint8Array(body.buffer, body.byteOffset, body.byteLength) };
  }
  const type = Object.prototype.toString.call(body);
  if (type === "[object ArrayBuffer]") return { body: new Uint8Array(body as ArrayBuffer) };
  if (type === "[object Blob]" || type === "[object File]") return { body: chunksOf(body as Blob) };
  if (isStream(body)) return { body };
  return { json: body };
}

async function* chunksOf(blob: Blob): AsyncGenerator<Uint8Array> {
  yield new Uint8Array(await blob.arrayBuffer());
}

function isStream(body: unknown): body is AsyncIterable<Uint8Array> {
  return typeof body === "object" && body !== null && Symbol.asyncIterator in body;
}

/** These routes ignore `?dc=`. */
const bodyDatacenterPaths: ReadonlySet<string> = new Set([
  "/v1/catalog/register" satisfies RoutePath,
  "/v1/catalog/deregister" satisfies RoutePath,
]);

/** Adds the call's datacenter to a body that names none, if the route reads it there. Skips an encoded body. */
export function withBodyDatacenter(routeCall: RouteCall, datacenter: string): RouteCall {
  if (datacenter === "" || !bodyDatacenterPaths.has(routeCall.path)) return routeCall;
  const { json } = toBody(routeCall.parameters["body"]);
  if (typeof json !== "object" || json === null) return routeCall;

  // Agents match the names of fields in any case.
  const [name = "Datacenter", given] =
    Object.entries(json).find(([field]) => /^datacenter$/iu.test(field)) ?? [];
  const body = { ...json, [name]: given || datacenter };
  return { ...routeCall, parameters: { ...routeCall.parameters, body } };
}
