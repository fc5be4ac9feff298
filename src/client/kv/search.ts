/** Substring search over keys. */
import { parseExactJson } from "../../lib/text/exact-json.ts";
import { readQuery, readRequest, readText, type HttpClient, type ReadOptions } from "../http/http-client.ts";
import { kvKeys } from "./kv.ts";
import { kvCount } from "./pages.ts";
import { problemOf } from "../http/problem.ts";
import { textListField } from "../json/shape.ts";
import { apiRoute } from "../http/route.ts";

export interface KvSearchQuery extends Pick<ReadOptions, "signal" | "stale"> {
  /** Each must occur in the key, case-insensitively. */
  readonly words: readonly string[];
  /** Also matches words in values. */
  readonly inValues: boolean;
  readonly limit: number;
  /** `next` of the previous result. */
  readonly after?: string | undefined;
}

export interface KvSearchResult {
  readonly keys: readonly string[];
  /** Cursor of the next page; `undefined` at the end. */
  readonly next: string | undefined;
  /** True if the search hit its limits before scanning every key. */
  readonly isCutOff: boolean;
  /** True if values were searched, which Consul servers cannot do. */
  readonly sawValues: boolean;
}

/** Searches on the servers, or falls back to filtering all key names locally. */
export async function kvSearch(client: HttpClient, request: KvSearchQuery): Promise<KvSearchResult> {
  // An agent that cannot count does not support `match` either, and would return all keys.
  const { isCheap } = await kvCount(client, "", request);
  if (!isCheap) return searchLocally(client, request);
  try {
    return await searchOnServer(client, request);
  } catch (error) {
    if (problemOf(error)?.kind !== "absent") throw error;
    return searchLocally(client, request);
  }
}

async function searchOnServer(client: HttpClient, request: KvSearchQuery): Promise<KvSearchResult> {
  const { words, inValues, limit, after } = request;
  const values = inValues ? "" : undefined;
  const reply = await client.request({
    ...apiRoute("GET /v1/kv/{key}", { key: "" }),
    query: { match: words.join(" "), values, keys: "", limit: String(limit), after, ...readQuery(request) },
    mayBeAbsent: true,
    ...readRequest(request),
  });
  const body = await readText(reply.body);
  const next = reply.header("x-proconsul-next");
  return {
    keys: reply.status === 404 ? [] : textListField({ keys: parseExactJson(body) }, "keys"),
    next: next === undefined ? undefined : decodeURIComponent(next),
    isCutOff: reply.header("x-proconsul-cut-off") === "true",
    sawValues: inValues,
  };
}

async function searchLocally(
  client: HttpClient,
  { words, ...request }: KvSearchQuery,
): Promise<KvSearchResult> {
  const wanted = words.map((word) => word.toLowerCase());
  const all = await kvKeys(client, "", request);
  const keys = all.filter((key) => {
    const name = key.toLowerCase();
    return wanted.every((word) => name.includes(word));
  });
  return { keys, next: undefined, isCutOff: false, sawValues: false };
}
