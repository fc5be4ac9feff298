/**
 * The key/value store.
 *
 * Keys are strings, since the agent's JSON cannot carry other bytes. Values are bytes. Flags are opaque 64-bit values,
 * so they are `bigint` throughout.
 */
import * as wireKv from "../../wire/kv/structs.ts";
import { unreachable } from "../../lib/assert.ts";
import { fromBase64 } from "../../lib/bytes/base64.ts";
import { DecodeError } from "../../lib/errors.ts";
import { ClientUseError, StatusError, UnsupportedError } from "../http/errors.ts";
import { parseExactJson } from "../../lib/text/exact-json.ts";
import {
  readQuery,
  readRequest,
  readText,
  type ApiReply,
  type HttpClient,
  type ReadOptions,
} from "../http/http-client.ts";
import { mayBeFiltered } from "../http/indexed-read.ts";
import { number, text as toText, type Reader, instant } from "../json/reader.ts";
import { toList } from "../json/shape.ts";
import { apiRoute } from "../http/route.ts";
import { pickOf } from "../json/derive.ts";

/** State of a delayed item or a dead letter, as an export and the verb `restore` have it. Times are in RFC 3339. */
export interface WithheldItem {
  readonly state: "delayed" | "dead";
  readonly dueAt?: string;
  readonly since?: string;
  readonly attempts?: number;
  readonly stalls?: number;
  readonly reason?: string;
}

export interface KvPair {
  readonly Key: string;
  readonly Value: Uint8Array;
  readonly Flags: bigint;
  readonly CreateIndex: number;
  readonly ModifyIndex: number;
  readonly LockIndex: number;
  /** "" if the key is not locked. */
  readonly Session: string;
  /** Expiry time in Unix milliseconds. */
  readonly ExpiresAt: number | undefined;
  readonly Namespace: string;
  readonly Partition: string;
  /** Set by `kvReadItems` for a sequence key, unless the agent does not report it. `null` if ready or claimed. */
  readonly Item?: WithheldItem | null;
  /** Set by `kvReadItems`, unless the agent or a server cannot report it. */
  readonly IsCounter?: boolean;
}

/** Precondition of a write. */
export type KvCondition =
  | { readonly kind: "always" }
  /** The entry's `ModifyIndex`; 0 means that it must not exist. */
  | { readonly kind: "cas"; readonly modifyIndex: bigint }
  | { readonly kind: "acquire"; readonly session: string }
  | { readonly kind: "release"; readonly session: string };

export interface KvWrite {
  readonly key: string;
  readonly value: Uint8Array;
  readonly flags: bigint;
  readonly condition: KvCondition;
  /** TTL of the key; none if absent. A Consul agent ignores it: see `requireProconsul`. */
  readonly ttlMs?: number | undefined;
  /** With `cas`, and without `ttlMs`: the key keeps its expiry. */
  readonly keepsTtl?: boolean;
  /** Overrides the client's namespace. */
  readonly namespace?: string;
}

/** Target of a delete. */
export type KvDeletion =
  | { readonly kind: "key"; readonly key: string }
  | { readonly kind: "tree"; readonly prefix: string }
  | { readonly kind: "cas"; readonly key: string; readonly modifyIndex: bigint };

export const toFlags: Reader<bigint> = (value, where) =>
  typeof value === "bigint" ? value : BigInt(number(value, where));
export const toBytes: Reader<Uint8Array> = (value, where) => fromBase64(toText(value, where));

const toEntry = pickOf(wireKv.DirEntry, {
  Key: true,
  Value: toBytes,
  Flags: toFlags,
  CreateIndex: true,
  ModifyIndex: true,
  LockIndex: true,
  Session: true,
  ExpiresAt: instant,
  Namespace: true,
  Partition: toText,
});

/** Reads an entry as the API and its stream show it. Throws `DecodeError`. */
export function toPair(value: unknown): KvPair {
  return toEntry(value, "an entry");
}

/** Result of a read and its index; "0" if the agent sent none. */
export interface KvReading<Found> {
  readonly found: Found;
  readonly index: string;
}

export interface KvListing<Item> extends KvReading<readonly Item[]> {
  /** True if ACLs may have hidden keys. */
  readonly isFiltered: boolean;
}

export type KeyReadOptions = ReadOptions & { readonly query: Readonly<Record<string, string | undefined>> };

/** Protects the name of a stored key from reads and deletes, which drop one leading slash as Consul's client does. */
export function exactKey(key: string): string {
  return `/${key}`;
}

/** Sends a read of a key or prefix. A missing key gives a reply with status 404, not an error. */
export function requestKey(
  client: HttpClient,
  key: string,
  options: KeyReadOptions,
): ReturnType<HttpClient["request"]> {
  return client.request({
    query: { ...options.query, ...readQuery(options) },
    mayBeAbsent: true,
    ...apiRoute("GET /v1/kv/{key}", { key: key.replace(/^\//u, "") }),
    ...readRequest(options),
  });
}

export async function fetchList(
  client: HttpClient,
  key: string,
  options: KeyReadOptions,
): Promise<KvListing<unknown>> {
  return readListing(client, await requestKey(client, key, options));
}

export async function readListing(client: HttpClient, reply: ApiReply): Promise<KvListing<unknown>> {
  const text = await readText(reply.body);
  return {
    found: reply.status === 404 ? [] : toList(parseExactJson(text)),
    index: reply.indexText ?? "0",
    isFiltered: mayBeFiltered(client, reply),
  };
}

/** The entry at `key`, or `undefined` if there is none. */
export async function kvGet(
  client: HttpClient,
  key: string,
  options: ReadOptions = {},
): Promise<KvPair | undefined> {
  return (await kvRead(client, key, options)).found;
}

/** As `kvGet`, with the index to wait on. */
export async function kvRead(
  client: HttpClient,
  key: string,
  options: ReadOptions = {},
): Promise<KvReading<KvPair | undefined>> {
  const { found, index } = await fetchList(client, key, { ...options, query: {} });
  const [first] = found;
  return { found: first === undefined ? undefined : toPair(first), index };
}

/** All entries whose key starts with `prefix`, in key order. */
export async function kvList(
  client: HttpClient,
  prefix: string,
  options: ReadOptions = {},
): Promise<readonly KvPair[]> {
  return (await kvReadTree(client, prefix, options)).found;
}

/** As `kvList`, with the index to wait on. */
export async function kvReadTree(
  client: HttpClient,
  prefix: string,
  options: ReadOptions = {},
): Promise<KvListing<KvPair>> {
  const { found, ...about } = await fetchList(client, prefix, { ...options, query: { recurse: "" } });
  return { found: found.map(toPair), ...about };
}

/** Keys that start with `prefix`; up to the first `separator` after it, if that is not "". */
export async function kvKeys(
  client: HttpClient,
  prefix: string,
  options: ReadOptions & { readonly separator?: string } = {},
): Promise<readonly string[]> {
  return (await kvReadKeys(client, prefix, options)).found;
}

/** As `kvKeys`, with the index to wait on. */
export async function kvReadKeys(
  client: HttpClient,
  prefix: string,
  options: ReadOptions & { readonly separator?: string } = {},
): Promise<KvReading<readonly string[]>> {
  const separator = options.separator === "" ? undefined : options.separator;
  const { found, index } = await fetchList(client, prefix, { ...options, query: { keys: "", separator } });
  const keys = found.map((key) => {
    if (typeof key !== "string") {
      throw new DecodeError("failed to decode the agent's reply: a key is not a string");
    }
    return key;
  });
  return { found: keys, index };
}

function conditionQuery(condition: KvCondition): Readonly<Record<string, string>> {
  switch (condition.kind) {
    case "always":
      return {};
    case "cas":
      return { cas: String(condition.modifyIndex) };
    case "acquire":
      return { acquire: condition.session };
    case "release":
      return { release: condition.session };
    default:
      return unreachable(condition);
  }
}

function ttlParameter({ ttlMs, keepsTtl }: KvWrite): string | undefined {
  if (ttlMs !== undefined) return `${Math.max(1, Math.ceil(ttlMs))}ms`;
  return keepsTtl === true ? "keep" : undefined;
}

/** An earlier release parses `?ttl=keep` as a duration. */
function explainKeptTtl(error: unknown): never {
  if (!(error instanceof StatusError) || error.body !== 'Invalid ttl "keep"') throw error;
  throw new UnsupportedError("This agent cannot keep a key's TTL: upgrade it, or pass a new TTL");
}

/** Writes one entry; false if its condition did not hold. */
export async function kvPut(
  client: HttpClient,
  write: KvWrite,
  options: Pick<ReadOptions, "signal"> = {},
): Promise<boolean> {
  if (write.key.startsWith("/")) {
    throw new ClientUseError(`Invalid key. Key must not begin with a '/': ${write.key}`);
  }
  const sending = client.send({
    query: {
      flags: write.flags === 0n ? undefined : String(write.flags),
      ttl: ttlParameter(write),
      ...(write.namespace === undefined ? {} : { ns: write.namespace }),
      ...conditionQuery(write.condition),
    },
    body: write.value,
    ...apiRoute("PUT /v1/kv/{key}", { key: write.key }),
    ...readRequest(options),
  });
  const text = await (write.keepsTtl === true ? sending.catch(explainKeptTtl) : sending);
  return text.trim() === "true";
}

/** Deletes; returns false if a check-and-set failed. */
export async function kvDelete(
  client: HttpClient,
  deletion: KvDeletion,
  options: Pick<ReadOptions, "signal"> = {},
): Promise<boolean> {
  const key = deletion.kind === "tree" ? deletion.prefix : deletion.key;
  const text = await client.send({
    ...apiRoute("DELETE /v1/kv/{key}", { key: key.replace(/^\//u, "") }),
    query: {
      recurse: deletion.kind === "tree" ? "" : undefined,
      cas: deletion.kind === "cas" ? String(deletion.modifyIndex) : undefined,
    },
    ...readRequest(options),
  });
  return text.trim() === "true";
}
