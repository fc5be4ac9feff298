/** Parses parameters of KV writes. Error messages match Consul's. */
import * as codes from "../../domain/errors/codes.ts";
import { utf8ByteString, type ByteString } from "../../lib/bytes/byte-string.ts";
import { millisecondNs, parseDuration } from "../../lib/duration.ts";
import { quoteGo } from "../../lib/go/quote.ts";
import { parseDecimal, uint64Max } from "../../lib/go/integers.ts";
import { HttpError, QueryParams, type HttpContext, type RoutedRequest } from "../types.ts";
import { datacenterOf } from "../read-params.ts";
import { features } from "../../wire/gossip/features.ts";

/** Parses a uint64. Throws `HttpError` 500, as Consul does. */
export function parseUint64(text: string): bigint {
  if (!/^[0-9]+$/.test(text)) {
    throw new HttpError(500, `strconv.ParseUint: parsing ${quoteGo(text)}: invalid syntax`);
  }
  const value = parseDecimal(text);
  if (value > uint64Max) {
    throw new HttpError(500, `strconv.ParseUint: parsing ${quoteGo(text)}: value out of range`);
  }
  return value;
}

/** Parses a Raft index. Values beyond 53 bits are clamped to an index that matches nothing. */
export function parseUint(text: string): number {
  const value = parseUint64(text);
  return value > BigInt(Number.MAX_SAFE_INTEGER) ? Number.MAX_SAFE_INTEGER : Number(value);
}

export function separatorOf(query: QueryParams): ByteString {
  // Clients still send the legacy misspelling "seperator".
  return utf8ByteString(query.get(query.has("separator") ? "separator" : "seperator"));
}

export function missingKey(): HttpError {
  return new HttpError(codes.missingKey.status, codes.missingKey.text);
}

/** Throws `HttpError` 400 if more than one of `names` is given. */
export function refuseConflicts(request: RoutedRequest, names: readonly string[]): void {
  let given = 0;
  for (const name of names) if (request.query.has(name)) given += 1;
  if (given > 1) throw new HttpError(400, `Conflicting flags: ${encodeQuery(request.search)}`);
}

/**
 * Parses a key's TTL (a Proconsul extension) to nanoseconds. Throws `HttpError` 400 if it is invalid or below 1 ms, or
 * if the cluster has a Consul server, which would never expire the key.
 */
export function ttlNs(text: string, { foreignServer }: Pick<HttpContext, "foreignServer">): number {
  const ttl = parseDuration(text);
  if (ttl === undefined || ttl < millisecondNs) throw new HttpError(400, `Invalid ttl ${quoteGo(text)}`);
  const foreign = foreignServer?.();
  if (foreign !== undefined) throw new HttpError(400, features.keyTtl.text(foreign));
  return ttl;
}

/** Reports whether a write has `?ttl=keep`. Throws `HttpError` 400 without `?cas`, and 501 beside an older server. */
export function keepsTtl(request: RoutedRequest): boolean {
  const { query, context } = request;
  if (query.get("ttl") !== "keep") return false;
  if (!query.has("cas")) throw new HttpError(400, "?ttl=keep requires ?cas");
  // Gossip shows only the servers of this datacenter.
  const isLocal = datacenterOf(request, context) === context.datacenter;
  if (isLocal && context.serversSupport?.(features.keptTtls) === false) {
    throw new HttpError(501, `${features.keptTtls.text} ${codes.olderServer.text}: one does not`);
  }
  return true;
}

/** Throws `HttpError` 400 for `?ttl=` on a write that would ignore it and leave a permanent key. */
export function refuseTtl({ query }: RoutedRequest): void {
  if (query.has("ttl")) throw new HttpError(400, "Only PUT /v1/kv/KEY supports ?ttl");
}

/** Throws `HttpError` 413 if Content-Length is too large. A body without a length is limited while it is read. */
export function checkBodyLength(request: RoutedRequest, bytesMax: number, setting: string): void {
  const length = Number(request.header("content-length") ?? "0");
  if (length > bytesMax) {
    throw new HttpError(
      413,
      `Request body(${length} bytes) too large, max size: ${bytesMax} bytes. See ${setting} in docs/reference/limits.md.`,
    );
  }
}

/** ASCII only: keys are byte strings, so `\s` would match the last byte of "à". */
const padded = /^[ \t\r\n]|[ \t\r\n]$/u;

/** Throws `HttpError` 400 for a key with padding, if the configuration forbids it. */
export function checkKeyName(
  key: string,
  { rejectsPaddedKeys }: Pick<HttpContext, "rejectsPaddedKeys">,
): void {
  if (rejectsPaddedKeys === true && padded.test(key)) {
    throw new HttpError(400, "Keys that begin or end with white space are refused by agent configuration");
  }
}

/** Encodes a query string in Go's canonical form: sorted by name and re-escaped. */
function encodeQuery(search: string): string {
  const pairs = search
    .split("&")
    .filter((part) => part !== "")
    .map((part) => {
      const params = new QueryParams(part);
      const name = new QueryParams(`n=${part.split("=", 1)[0] ?? ""}`).get("n");
      return { name, value: params.get(name) };
    });
  pairs.sort((a, b) => (a.name < b.name ? -1 : a.name > b.name ? 1 : 0));
  return pairs.map(({ name, value }) => `${escapeQuery(name)}=${escapeQuery(value)}`).join("&");
}

function escapeQuery(text: string): string {
  return encodeURIComponent(text)
    .replace(/[!'()*]/g, (unit) => `%${unit.charCodeAt(0).toString(16).toUpperCase()}`)
    .replaceAll("%20", "+");
}
