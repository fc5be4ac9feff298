/** Reads that return an index for subsequent blocking queries. */
import {
  readJson,
  readQuery,
  readRequest,
  readText,
  type ApiReply,
  type ApiRequest,
  type HttpClient,
  type Reading,
  type ReadOptions,
} from "./http-client.ts";
import { byBytes } from "../../wire/schema/json-text.ts";
import { parseExactJson } from "../../lib/text/exact-json.ts";
import type { Reader } from "../json/reader.ts";
import type { ApiRoute } from "./route.ts";

/** Route and query of a read. */
export type ReadTarget = ApiRoute<"GET"> & Pick<ApiRequest, "query">;

/** One page of a long list. */
export interface Page<Row> extends Reading<readonly Row[]> {
  /** Total row count; `undefined` if the agent does not paginate and returned all rows. */
  readonly total: number | undefined;
  /** Cursor to pass as `after` for the next page; `undefined` on the last page. */
  readonly next: string | undefined;
}

/** Pagination options. Without `limit`, returns the whole list. */
export interface PageOptions extends ReadOptions {
  readonly limit?: number | undefined;
  /** `next` of the page before. */
  readonly after?: string | undefined;
}

/** Performs a read and decodes it with `to`. Rejects like `HttpClient.request`, or with `DecodeError`. */
export async function read<T>(
  client: HttpClient,
  request: ReadTarget,
  { to, ...options }: ReadOptions & { readonly to: Reader<T> },
): Promise<Reading<T>> {
  const reply = await get(client, request, options);
  return { value: to(await readJson(reply.body)), ...aboutReading(client, reply) };
}

/** As `read`, for a value that also depends on the response headers. */
export async function readWithHeaders<T>(
  client: HttpClient,
  request: ReadTarget,
  { to, ...options }: ReadOptions & { readonly to: (json: unknown, reply: Pick<ApiReply, "header">) => T },
): Promise<Reading<T>> {
  const reply = await get(client, request, options);
  return { value: to(await readJson(reply.body), reply), ...aboutReading(client, reply) };
}

/** As `read`, but integers beyond 53 bits are `bigint`: for values that are written back. */
export async function readExact<T>(
  client: HttpClient,
  request: ReadTarget,
  { to, ...options }: ReadOptions & { readonly to: Reader<T> },
): Promise<Reading<T>> {
  const reply = await get(client, request, options);
  return { value: to(parseExactJson(await readText(reply.body))), ...aboutReading(client, reply) };
}

function get(client: HttpClient, { path, query }: ReadTarget, options: ReadOptions): Promise<ApiReply> {
  return client.request({
    method: "GET",
    path,
    query: { ...query, ...readQuery(options) },
    ...readRequest(options),
  });
}

/** Extracts the index and the ACL filter flag from response headers. */
function aboutReading(client: HttpClient, reply: ApiReply): Pick<Reading<unknown>, "index" | "isFiltered"> {
  // Index 0 would make the next blocking query return immediately, in a busy loop. Source: Consul's documentation.
  const index = reply.indexText === "0" ? "1" : (reply.indexText ?? "0");
  return { index, isFiltered: mayBeFiltered(client, reply) };
}

/** Reports whether ACLs may have removed items from a reply. */
export function mayBeFiltered(client: HttpClient, reply: Pick<ApiReply, "header">): boolean {
  // Agents send the filtered header only to requests with a token.
  const isForbidden = client.isAnonymous && reply.header("x-consul-default-acl-policy") === "deny";
  return reply.header("x-consul-results-filtered-by-acls") === "true" || isForbidden;
}

interface PageDecoding<T> {
  readonly to: Reader<readonly T[]>;
  readonly parse?: typeof readJson;
}

/** Reads one page of a list. */
export async function readPage<T>(
  client: HttpClient,
  request: ReadTarget,
  { to, limit, after, parse = readJson, ...options }: PageOptions & PageDecoding<T>,
): Promise<Page<T>> {
  const query = { ...request.query, limit: limit?.toString(), after };
  const reply = await get(client, { ...request, query }, options);
  const total = reply.header("x-proconsul-total-count");
  const next = reply.header("x-proconsul-next");
  return {
    value: to(await parse(reply.body)),
    ...aboutReading(client, reply),
    total: total === undefined ? undefined : Number(total),
    next: next === undefined ? undefined : unescapeCursor(next),
  };
}

/** Decodes a percent-encoded cursor. Invalid UTF-8 becomes replacement characters, as in JSON. */
function unescapeCursor(escaped: string): string {
  const units = escaped.replaceAll(/%([0-9A-F]{2})/gu, (_, hex: string) =>
    String.fromCharCode(Number.parseInt(hex, 16)),
  );
  return new TextDecoder().decode(Uint8Array.from(units, (unit) => unit.charCodeAt(0)));
}

/** Compares cursors, such as `Page.next`, in the agent's order. */
export function compareCursors(a: string, b: string): number {
  return byBytes(a, b);
}
