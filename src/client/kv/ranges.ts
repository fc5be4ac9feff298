/** Reads ranges of keys, and keys at an earlier index. Rejects if the agent ignores these parameters. */
import * as codes from "../../domain/errors/codes.ts";
import { utf8ByteString } from "../../lib/bytes/byte-string.ts";
import { ClientUseError, StatusError } from "../http/errors.ts";
import { readText, type HttpClient, type ReadOptions } from "../http/http-client.ts";
import { parseExactJson } from "../../lib/text/exact-json.ts";
import { textListField, toList } from "../json/shape.ts";
import { kvList, requestKey, toPair, type KeyReadOptions, type KvPair } from "./kv.ts";

export interface KvRangeOptions extends ReadOptions {
  /** First key; inclusive. */
  readonly start?: string | undefined;
  /** Exclusive. */
  readonly end?: string | undefined;
  readonly reverse?: boolean | undefined;
  /** Rows of all pages together. */
  readonly limit?: number | undefined;
  /** Index to read at; the latest if absent. */
  readonly at?: string | undefined;
}

interface RangePage {
  readonly rows: readonly unknown[];
  readonly at: string;
  /** Percent-encoded. */
  readonly next: string | undefined;
}

async function readPage(client: HttpClient, key: string, options: KeyReadOptions): Promise<RangePage> {
  const reply = await requestKey(client, key, options);
  const text = await readText(reply.body);
  const at = reply.header("x-proconsul-at");
  if (at === undefined) {
    throw new ClientUseError("Reading a range or at an index requires a current Proconsul agent");
  }
  const rows = reply.status === 404 ? [] : toList(parseExactJson(text));
  return { rows, at, next: reply.header("x-proconsul-next") };
}

/** Reads all pages at the index of the first. */
async function readPages(
  client: HttpClient,
  prefix: string,
  { start, end, reverse, limit, at = "latest", ...options }: KvRangeOptions & KeyReadOptions,
): Promise<readonly unknown[]> {
  const range = { ...options.query, start, end, reverse: reverse === true ? "" : undefined };
  const rows: unknown[] = [];
  let position: { readonly at: string; readonly after?: string } = { at };
  for (;;) {
    const query = {
      ...range,
      ...position,
      limit: limit === undefined ? undefined : String(limit - rows.length),
    };
    const page = await readPage(client, prefix, { ...options, query });
    rows.push(...page.rows);
    if (page.next === undefined || rows.length === limit) return rows;
    position = { at: page.at, after: decodeURIComponent(page.next) };
  }
}

/**
 * Returns the entries of a range under `prefix`, all at one index. If a key changes between two pages of the latest
 * state and its earlier value is gone, selects the range from one response with the whole prefix.
 */
export async function kvRange(
  client: HttpClient,
  prefix: string,
  options: KvRangeOptions,
): Promise<readonly KvPair[]> {
  const { start = "", end = "", reverse, limit, at = "latest", ...reading } = options;
  try {
    return (await readPages(client, prefix, { ...options, query: { recurse: "" } })).map(toPair);
  } catch (error) {
    const isGone = error instanceof StatusError && error.status === codes.outOfReach.status;
    if (!isGone || at !== "latest") throw error;
  }

  const [first, bound] = [utf8ByteString(start), utf8ByteString(end)];
  const pairs = (await kvList(client, prefix, reading)).filter(({ Key }) => {
    const key = utf8ByteString(Key);
    return key >= first && (bound === "" || key < bound);
  });
  return (reverse === true ? pairs.toReversed() : pairs).slice(0, limit);
}

/** As `kvRange`, for the names; up to the first `separator` after the prefix, if that is not "". */
export async function kvRangeKeys(
  client: HttpClient,
  prefix: string,
  { separator, ...options }: KvRangeOptions & { readonly separator?: string },
): Promise<readonly string[]> {
  const keys = await readPages(client, prefix, { ...options, query: { keys: "", separator } });
  return textListField({ keys }, "keys");
}

/** Returns the entry that `key` had at an index, or `undefined` if there was none. */
export async function kvGetAt(
  client: HttpClient,
  key: string,
  { at, ...options }: ReadOptions & { readonly at: string },
): Promise<KvPair | undefined> {
  const [row] = (await readPage(client, key, { ...options, query: { at } })).rows;
  return row === undefined ? undefined : toPair(row);
}
