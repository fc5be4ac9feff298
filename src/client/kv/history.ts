/** Key history: versions, deleted keys, revert and purge. Requires Proconsul agents and servers. */
import * as wireKvHistory from "../../wire/kv/history.ts";
import { call, send } from "../http/api.ts";
import { UnsupportedError } from "../http/errors.ts";
import { readText, type ApiReply, type HttpClient, type ReadOptions } from "../http/http-client.ts";
import { parseExactJson } from "../../lib/text/exact-json.ts";
import { flag, instant } from "../json/reader.ts";
import { toList, toRecord } from "../json/shape.ts";
import { pickOf } from "../json/derive.ts";
import { toBytes, toFlags, requestKey, type KeyReadOptions, type KvReading } from "./kv.ts";

export interface KvChange {
  readonly Key: string;
  /** Raft index of the change. */
  readonly Version: number;
  /** `set`, `revert`, `delete`, `expire` (by TTL) or `session` (deleted with its session). */
  readonly Operation: string;
  /** Unix milliseconds; `undefined` for a value that is older than the history. */
  readonly Time: number | undefined;
  /** "" without ACLs, and for changes that the servers made. */
  readonly AccessorID: string;
  /** Name or description of that token; "" if it has neither, or was deleted. */
  readonly Author: string;
  /** Value size in bytes. */
  readonly Size: number;
  /** The value, its size and the flags were not kept. */
  readonly ValueOmitted: boolean;
}

export interface KvVersion extends KvChange {
  readonly Deleted: boolean;
  readonly Flags: bigint;
  /** Empty unless values were requested. */
  readonly Value: Uint8Array;
}

/** The deletion of a key. Reverting to `LastVersion` restores it. */
export interface KvDeletedKey extends KvChange {
  readonly LastVersion: number;
  /** The session that held the key when it was deleted, or "". */
  readonly Session: string;
  /** The key's expiry time when it was deleted, in Unix milliseconds. */
  readonly ExpiresAt: number | undefined;
  /** The key's state as a queue item when it was deleted; `parseWithheldItem` reads it. */
  readonly Item?: unknown;
  /** Other keys under the prefix that the same deletion removed, and that the history does not list. */
  readonly Missing: number;
  /** The server cannot count those keys, and the limits may have dropped some. */
  readonly MayBeIncomplete: boolean;
}

export interface KvHistoryReading<Row> extends KvReading<readonly Row[]> {
  /** `on`; `changes` if no values are kept; `off`; `mixed-cluster` while a server lacks this history. */
  readonly recording: string;
  /** Index of the namespace's last purge, of any key; 0 if the agent reports none. */
  readonly purgeIndex: number;
  /** Cursor of the next page; `undefined` at the end. */
  readonly next: string | undefined;
}

type Fields = ReturnType<typeof toRecord>;
type WithHeaders<Row> = KvHistoryReading<Row> & Pick<ApiReply, "header">;

async function read(client: HttpClient, key: string, options: KeyReadOptions): Promise<WithHeaders<Fields>> {
  const reply = await requestKey(client, key, options);
  const text = await readText(reply.body);
  const recording = reply.header("x-proconsul-history");
  // Other agents ignore the parameters and return the current entry.
  if (recording === undefined) throw new UnsupportedError("This agent does not support key history");
  const next = reply.header("x-proconsul-next");
  return {
    found: reply.status === 404 ? [] : toList(parseExactJson(text)).map((row) => toRecord(row, "a version")),
    index: reply.indexText ?? "0",
    recording,
    purgeIndex: Number(reply.header("x-proconsul-purge-index") ?? 0),
    next: next === undefined ? undefined : decodeURIComponent(next),
    header: (name) => reply.header(name),
  };
}

const toChange = pickOf(wireKvHistory.KeyVersion, {
  Key: true,
  Version: true,
  Operation: true,
  Time: instant,
  AccessorID: true,
  Author: true,
  Size: true,
  ValueOmitted: true,
});
const toContent = pickOf(wireKvHistory.KeyVersion, { Deleted: true, Flags: toFlags, Value: toBytes });
const toDeletion = pickOf(wireKvHistory.DeletedKey, {
  LastVersion: true,
  Session: true,
  ExpiresAt: instant,
  Missing: true,
  MayBeIncomplete: true,
});

function toVersion(record: Fields): KvVersion {
  return { ...toChange(record), ...toContent(record) };
}

/**
 * Lists a key's versions, newest first; with values, only those that have one. Throws `UnsupportedError` if the agent
 * does not support key history.
 */
export async function kvVersions(
  client: HttpClient,
  key: string,
  options: ReadOptions & { readonly withValues?: boolean } = {},
): Promise<KvHistoryReading<KvVersion>> {
  const query = { versions: "", values: options.withValues === true ? "" : undefined };
  const { found, index, recording, purgeIndex, next } = await read(client, key, { ...options, query });
  return { found: found.map(toVersion), index, recording, purgeIndex, next };
}

/** Reads one version with its value; `undefined` if it is not retained. */
export async function kvVersion(
  client: HttpClient,
  { Key, Version }: Pick<KvChange, "Key" | "Version">,
  options: ReadOptions = {},
): Promise<KvVersion | undefined> {
  const { found } = await read(client, Key, { ...options, query: { version: String(Version) } });
  return found.map(toVersion)[0];
}

interface DeletedKeysOptions extends ReadOptions {
  /** Includes the keys whose values were not kept. */
  readonly all?: boolean;
}

interface DeletedPageOptions extends DeletedKeysOptions {
  readonly after?: string | undefined;
  readonly limit?: number;
}

async function readDeleted(
  client: HttpClient,
  prefix: string,
  { all = false, ...options }: DeletedPageOptions,
): Promise<WithHeaders<KvDeletedKey>> {
  const query = {
    deleted: "",
    all: all ? "" : undefined,
    after: options.after,
    limit: options.limit?.toString(),
  };
  const reading = await read(client, prefix, { ...options, query });
  const found = reading.found.map((row) => ({ ...toChange(row), ...toDeletion(row), Item: row["Item"] }));
  return { ...reading, found };
}

/** Lists one page of the deleted keys under a prefix, in key order. */
export async function kvDeletedKeys(
  client: HttpClient,
  prefix: string,
  options: DeletedPageOptions = {},
): Promise<KvHistoryReading<KvDeletedKey>> {
  const { found, index, recording, purgeIndex, next } = await readDeleted(client, prefix, options);
  return { found, index, recording, purgeIndex, next };
}

/** As `kvDeletedKeys`, for all pages. The headers are those of the first. */
export async function kvAllDeletedKeys(
  client: HttpClient,
  prefix: string,
  options: DeletedKeysOptions = {},
): Promise<WithHeaders<KvDeletedKey>> {
  const first = await readDeleted(client, prefix, options);
  const keys = [...first.found];
  let after = first.next;
  while (after !== undefined) {
    const page = await readDeleted(client, prefix, { ...options, after });
    keys.push(...page.found);
    after = page.next;
  }
  return { ...first, found: keys, next: undefined };
}

/** Restores a version. Returns false if the key's `ModifyIndex` is not `cas`, which is 0 for a deleted key. */
export function kvRevert(
  client: HttpClient,
  {
    key,
    version,
    cas,
  }: { readonly key: string; readonly version: number; readonly cas?: number | undefined },
): Promise<boolean> {
  return call(client, "PUT /v1/kv-history/revert", { query: { key, version, cas }, to: flag });
}

/** Removes the history of a key, or of all keys with a prefix. Current values stay. */
export function kvPurge(
  client: HttpClient,
  { key, recurse = false }: { readonly key: string; readonly recurse?: boolean },
): Promise<void> {
  return send(client, "PUT /v1/kv-history/purge", { query: { key, recurse } });
}
