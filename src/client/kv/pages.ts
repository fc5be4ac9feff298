/** Paginated KV listing: a folder may hold a hundred thousand keys. */
import * as wireKv from "../../wire/kv/structs.ts";
import { parseExactJson } from "../../lib/text/exact-json.ts";
import {
  readQuery,
  readRequest,
  readText,
  type ApiReply,
  type HttpClient,
  type ReadOptions,
} from "../http/http-client.ts";
import { mayBeFiltered, type Page, type PageOptions } from "../http/indexed-read.ts";
import { textListField, toList, toRecord } from "../json/shape.ts";
import { apiRoute } from "../http/route.ts";
import { pickOf } from "../json/derive.ts";

const toSize = pickOf(wireKv.KeyState, { Key: true, Size: true });

/**
 * Keys and folders right below `prefix`, in key order; a folder ends in a slash and comes once. There are none below a
 * prefix that does not exist.
 */
export async function kvChildren(
  client: HttpClient,
  prefix: string,
  { limit, after, ...options }: PageOptions = {},
): Promise<Page<string>> {
  const reply = await client.request({
    ...apiRoute("GET /v1/kv/{key}", { key: prefix }),
    query: { keys: "", separator: "/", limit: limit?.toString(), after, ...readQuery(options) },
    mayBeAbsent: true,
    ...readRequest(options),
  });
  const body = await readText(reply.body);
  const next = reply.header("x-proconsul-next");
  return {
    value: reply.status === 404 ? [] : textListField({ keys: parseExactJson(body) }, "keys"),
    index: reply.indexText ?? "0",
    total: totalOf(reply),
    next: next === undefined ? undefined : decodeURIComponent(next),
  };
}

/** Returns the value sizes in bytes for a page of `kvChildren`. Empty unless agent and servers are Proconsul's. */
export async function kvSizes(
  client: HttpClient,
  prefix: string,
  { limit, after, ...options }: PageOptions,
): Promise<ReadonlyMap<string, number>> {
  const reply = await client.request({
    ...apiRoute("GET /v1/kv/{key}", { key: prefix }),
    query: { summary: "", separator: "/", limit: limit?.toString(), after, ...readQuery(options) },
    // A Consul agent reads the prefix as a key, and rejects the empty one. Consul servers cause 501.
    accept: [200, 400, 404, 501],
    ...readRequest(options),
  });
  const body = await readText(reply.body);
  const rows = reply.status === 200 ? toList(parseExactJson(body)).map((row) => toRecord(row)) : [];
  const sized = rows.filter((row) => "Size" in row);
  return new Map(sized.map((row) => toSize(row)).map((row) => [row.Key, row.Size]));
}

/** Number of keys under a prefix. */
export interface KvCount {
  readonly total: number;
  readonly index: string;
  /** True if the agent counted; otherwise it returned all key names, which costs more. */
  readonly isCheap: boolean;
  /** True if ACLs may have kept keys out of the count. */
  readonly isFiltered: boolean;
}

/** Counts keys at any depth. */
export async function kvCount(
  client: HttpClient,
  prefix: string,
  options: ReadOptions = {},
): Promise<KvCount> {
  const reply = await client.request({
    ...apiRoute("GET /v1/kv/{key}", { key: prefix }),
    query: { keys: "", limit: "0", ...readQuery(options) },
    mayBeAbsent: true,
    ...readRequest(options),
  });
  const body = await readText(reply.body);
  const total = totalOf(reply);
  const about = { index: reply.indexText ?? "0", isFiltered: mayBeFiltered(client, reply) };
  if (total !== undefined) return { ...about, total, isCheap: true };
  return { ...about, total: textListField({ keys: parseExactJson(body) }, "keys").length, isCheap: false };
}

function totalOf(reply: ApiReply): number | undefined {
  const total = reply.header("x-proconsul-total-count");
  if (reply.status === 404) return 0;
  return total === undefined ? undefined : Number(total);
}
