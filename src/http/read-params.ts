/** Parameters common to all reads: datacenter, token, filter, consistency, caching and blocking. */
import { parseDuration, secondNs } from "../lib/duration.ts";
import { quoteGo } from "../lib/go/quote.ts";
import { parseDecimal, uint64Max } from "../lib/go/integers.ts";
import { metricsProxyPath } from "../wire/api/catalog.ts";
import type { Infer } from "../wire/schema/codec.ts";
import type { queryOptions } from "../wire/structs/common.ts";
import { HttpError, type HttpContext, type RoutedRequest } from "./types.ts";

/** The QueryOptions of a request, with its datacenter. */
export type ReadParams = { readonly [K in keyof typeof queryOptions]: Infer<(typeof queryOptions)[K]> } & {
  readonly Datacenter: string;
};

type Consistency = Pick<ReadParams, "AllowStale" | "MaxStaleDuration" | "RequireConsistent" | "UseCache">;
type Caching = Pick<ReadParams, "MaxAge" | "MustRevalidate" | "StaleIfError">;

const notCached: Caching = { MaxAge: 0, MustRevalidate: false, StaleIfError: 0 };

/** Parses the common read parameters. Throws `HttpError` 400 with Consul's message. */
export function readParams(request: RoutedRequest, context: HttpContext): ReadParams {
  const { query } = request;
  // Parse in Consul's order, because only the first error is reported.
  const { AllowStale, MaxStaleDuration, RequireConsistent, UseCache } = consistencyOf(request, context);
  const { MaxAge, MustRevalidate, StaleIfError } = cachingOf(request);
  const { MaxQueryTime, MinQueryIndex } = waitParams(request);
  // Every read passes here, and three spreads would cost more than the parsing.
  return {
    Datacenter: datacenterOf(request, context),
    Filter: query.get("filter"),
    AllowStale,
    MaxStaleDuration,
    RequireConsistent,
    UseCache,
    MaxAge,
    MustRevalidate,
    StaleIfError,
    MaxQueryTime,
    MinQueryIndex,
    Token: tokenOf(request),
  };
}

/** Parses `?wait` and `?index`. Throws `HttpError` 400. */
export function waitParams({ query }: RoutedRequest): Pick<ReadParams, "MaxQueryTime" | "MinQueryIndex"> {
  return { MaxQueryTime: waitOf(query.get("wait")), MinQueryIndex: indexOf(query.get("index")) };
}

/** Returns the requested datacenter, or the local one. */
export function datacenterOf({ query }: RoutedRequest, context: Pick<HttpContext, "datacenter">): string {
  const given = query.get("datacenter");
  const short = given === "" ? query.get("dc") : given;
  return short === "" ? context.datacenter : short;
}

/** Returns the request's token: from the query, X-Consul-Token or the bearer header, else the agent's default token. */
export function tokenOf(request: RoutedRequest): string {
  return givenTokenOf(request) || request.agentToken;
}

/** Returns the token that the request presents, or "". */
export function givenTokenOf(request: Pick<RoutedRequest, "path" | "query" | "header">): string {
  const query = request.query.get("token");
  // The query of the metrics proxy belongs to the metrics server.
  if (query !== "" && !request.path.startsWith(metricsProxyPath)) return query;
  const header = request.header("x-consul-token");
  if (header !== undefined && header !== "") return header;
  const authorization = request.header("authorization");
  if (authorization === undefined) return "";
  return /^bearer\s+(\S+)\s*$/i.exec(authorization)?.[1] ?? "";
}

/** Parses the consistency mode. Discovery reads may default to stale. */
export function consistencyOf(
  request: RoutedRequest,
  { cache, discoveryMaxStaleNs = 0 }: HttpContext,
): Consistency {
  const { query, path } = request;
  const maxStaleNs = maxStaleOf(query.get("max_stale"));
  const given = {
    AllowStale: query.has("stale") || maxStaleNs > 0,
    MaxStaleDuration: maxStaleNs,
    RequireConsistent: query.has("consistent"),
    UseCache: cache !== undefined && query.has("cached") && isShort(request),
  };
  if (given.RequireConsistent) {
    const other = given.AllowStale ? "stale" : given.UseCache ? "cached" : undefined;
    if (other === undefined) return given;
    throw new HttpError(400, `Cannot specify ?${other} with ?consistent, conflicting semantics.`);
  }
  const isDefault = !given.AllowStale && !given.UseCache && !query.has("leader");
  if (!isDefault || discoveryMaxStaleNs <= 0 || !/^\/v1\/(?:catalog|health)/.test(path)) return given;
  return { ...given, AllowStale: true, MaxStaleDuration: discoveryMaxStaleNs };
}

/** Parses Cache-Control. A `MaxAge` of 0 means unset, so `max-age=0` becomes must-revalidate. */
function cachingOf(request: RoutedRequest): Caching {
  const header = request.header("cache-control") ?? "";
  if (header === "") return notCached;
  let wanted = notCached;
  // Clients also separate directives by spaces.
  for (const directive of header.toLowerCase().split(/[\s,]+/)) {
    const [name, value] = split(directive);
    if (name === "must-revalidate" && value === undefined) wanted = { ...wanted, MustRevalidate: true };
    if (value === undefined || (name !== "max-age" && name !== "stale-if-error")) continue;
    if (!isInt64(value)) throw new HttpError(400, "Invalid Cache-Control header.");
    const ns = Number(value) * secondNs;
    if (name === "stale-if-error") wanted = { ...wanted, StaleIfError: ns };
    else wanted = { ...wanted, MaxAge: ns, ...(ns === 0 ? { MustRevalidate: true } : {}) };
  }
  return wanted;
}

function isInt64(text: string): boolean {
  if (!/^[+-]?\d+$/.test(text)) return false;
  const value = parseDecimal(text);
  return BigInt.asIntN(64, value) === value;
}

function split(directive: string): readonly [string, string | undefined] {
  const at = directive.indexOf("=");
  return at < 0 ? [directive, undefined] : [directive.slice(0, at), directive.slice(at + 1)];
}

function indexOf(text: string): number {
  if (text === "") return 0;
  if (!/^\d+$/.test(text) || parseDecimal(text) > uint64Max) throw new HttpError(400, "Invalid index");
  return Math.min(Number(text), Number.MAX_SAFE_INTEGER);
}

function waitOf(text: string): number {
  if (text === "") return 0;
  const parsed = parseDuration(text);
  if (parsed === undefined) throw new HttpError(400, "Invalid wait time");
  return parsed;
}

function maxStaleOf(text: string): number {
  if (text === "") return 0;
  const parsed = parseDuration(text);
  if (parsed === undefined) throw new HttpError(400, `Invalid max_stale value ${quoteGo(text)}`);
  return parsed;
}

/** The cache retains each request, so a longer one goes to the servers. */
const cachedLengthMax = 4096;

function isShort(request: RoutedRequest): boolean {
  return request.path.length + request.search.length + tokenOf(request).length <= cachedLengthMax;
}
