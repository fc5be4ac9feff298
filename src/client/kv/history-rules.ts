/** The rules that say which prefixes keep earlier values. They apply to all namespaces. */
import { call, send } from "../http/api.ts";
import type { HttpClient, ReadOptions } from "../http/http-client.ts";
import { flag, listOf, number, objectOf, text, type Read } from "../json/reader.ts";

const toRule = objectOf({
  Prefix: text,
  MaxVersions: number,
  MaxAge: text,
  MaxBytes: number,
  ListsChanges: flag,
});
export type KvHistoryRule = Read<typeof toRule>;

const toLimits = objectOf({ MaxTotalBytes: number, Rules: listOf(toRule) });
export type KvHistoryLimits = Read<typeof toLimits>;

/** Needs `operator:read`. */
export function kvHistoryLimits(client: HttpClient, options: ReadOptions = {}): Promise<KvHistoryLimits> {
  return call(client, "GET /v1/kv-history/limits", { ...options, to: toLimits });
}

/** Lists the rules by prefix. Needs `operator:read`. */
export async function kvHistoryRules(
  client: HttpClient,
  options: ReadOptions = {},
): Promise<readonly KvHistoryRule[]> {
  return (await kvHistoryLimits(client, options)).Rules;
}

export interface KvKeepOptions {
  readonly prefix: string;
  /** Earlier values per key; 10 by default. 0 erases them, and lists only the changes. */
  readonly versions?: number | undefined;
  /** A Go duration; `720h` by default, and `0s` for no limit. */
  readonly maxAge?: string | undefined;
  /** Shared by all keys of the rule; no limit by default. */
  readonly maxBytes?: number | undefined;
}

/** Adds or replaces the rule of a prefix. Needs `operator:write`. */
export function kvKeep(client: HttpClient, options: KvKeepOptions): Promise<void> {
  const { prefix, versions, maxAge, maxBytes } = options;
  const json = {
    Prefix: prefix,
    MaxVersions: versions,
    MaxAge: maxAge,
    MaxBytes: maxBytes,
    ListsChanges: versions === 0,
  };
  return send(client, "PUT /v1/kv-history/rule", { json });
}
