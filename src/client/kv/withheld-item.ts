/** The state of a delayed item or a dead letter, as exports and transactions carry it. */
import { valueLimitHeader } from "../../domain/kv-headers.ts";
import { parentOfSequenceKey } from "../../domain/sequence-keys.ts";
import { DecodeError } from "../../lib/errors.ts";
import { quoteGo } from "../../lib/go/quote.ts";
import { forEachArrayItem } from "../json/array-items.ts";
import { toRecord } from "../json/shape.ts";
import { readAll, type ApiReply, type HttpClient, type ReadOptions } from "../http/http-client.ts";
import { readListing, requestKey, toPair, type KvListing, type KvPair, type WithheldItem } from "./kv.ts";

function toTime(value: unknown): string | undefined {
  const ms = typeof value === "string" && /^\d{4}-\d\d-\d\dT/u.test(value) ? Date.parse(value) : NaN;
  return ms > 0 ? new Date(ms).toISOString() : undefined;
}

function toCount(value: unknown): number | undefined {
  const count = typeof value === "bigint" ? Number(value) : value;
  return typeof count === "number" && Number.isSafeInteger(count) && count >= 0 ? count : undefined;
}

const members = [
  ["dueAt", toTime, "an RFC 3339 time"],
  ["since", toTime, "an RFC 3339 time"],
  ["attempts", toCount, "a count"],
  ["stalls", toCount, "a count"],
  ["reason", (value: unknown) => (typeof value === "string" ? value : undefined), "a string"],
] as const;

/** Parses the item of an entry in a user's file. Returns and throws like `parseState`. */
export function parseWithheldItem(value: unknown, key: string): WithheldItem | undefined {
  const item = parseState(value);
  if (item !== undefined && parentOfSequenceKey(key) === undefined) {
    throw new DecodeError(`${quoteGo(key)} is no sequence key, so it cannot be a ${item.state} item`);
  }
  return item;
}

/** Ignores the case of names. Returns `undefined` for a ready or claimed item, and for none. Throws `DecodeError`. */
function parseState(value: unknown): WithheldItem | undefined {
  if (value === undefined || value === null) return undefined;
  const given = new Map(
    Object.entries(toRecord(value, "item")).map(([name, one]) => [name.toLowerCase(), one]),
  );
  const state = given.get("state");
  if (state === "ready" || state === "claimed") return undefined;
  if (state !== "delayed" && state !== "dead") {
    throw new DecodeError('item.state is not "ready", "claimed", "delayed" or "dead"');
  }
  const item: Record<string, unknown> = {};
  for (const [name, parse, expected] of members) {
    const raw = given.get(name.toLowerCase());
    if (raw === undefined) continue;
    const parsed = parse(raw);
    if (parsed === undefined) throw new DecodeError(`item.${name} is not ${expected}`);
    if (parsed !== 0 && parsed !== "") item[name] = parsed;
  }
  if ((state === "delayed") !== "dueAt" in item) {
    throw new DecodeError("a delayed item needs item.dueAt, and a dead letter takes none");
  }
  return { state, ...item };
}

export interface ItemListing extends KvListing<KvPair>, Pick<ApiReply, "header"> {
  /** The agent's limit for values, if it reports one. */
  readonly valueBytesMax: number | undefined;
}

type ItemReadOptions = ReadOptions & { readonly recurse: boolean };

/** Reads a key, or with `recurse` a tree, together with the states of queue items and the marks of counters. */
export async function kvReadItems(
  client: HttpClient,
  key: string,
  options: ItemReadOptions,
): Promise<ItemListing> {
  const reply = await requestItems(client, key, options);
  const { found, ...about } = await readListing(client, reply);
  return {
    found: found.map(toItemPair),
    ...about,
    header: (name) => reply.header(name),
    valueBytesMax: Number(reply.header(valueLimitHeader.toLowerCase())) || undefined,
  };
}

/** Like `kvReadItems`, but passes each entry to `visit` as it arrives. It may reject after some of them. */
export async function kvVisitItems(
  client: HttpClient,
  key: string,
  { visit, ...options }: ItemReadOptions & { readonly visit: (pair: KvPair) => void },
): Promise<Pick<ApiReply, "header">> {
  const reply = await requestItems(client, key, options);
  if (reply.status === 404) await readAll(reply.body);
  // Consul sets no upper bound on `kv_max_value_size`.
  else await forEachArrayItem(reply.body, (row) => visit(toItemPair(row)), Infinity);
  return reply;
}

function requestItems(
  client: HttpClient,
  key: string,
  { recurse, ...options }: ItemReadOptions,
): Promise<ApiReply> {
  return requestKey(client, key, { ...options, query: { recurse: recurse ? "" : undefined, items: "" } });
}

function toItemPair(row: unknown): KvPair {
  const { Item, IsCounter } = toRecord(row);
  const pair = typeof IsCounter === "boolean" ? { ...toPair(row), IsCounter } : toPair(row);
  return Item === undefined ? pair : { ...pair, Item: parseState(Item) ?? null };
}
