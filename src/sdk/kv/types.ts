import type { CallOptions } from "../options.ts";

/** A key with its value and metadata. */
export interface KvEntry<T> {
  /** The key, relative to the view's prefix. */
  readonly key: string;
  /** The decoded value. */
  readonly value: T;
  /** Index of the last write. Pass it as `cas` to write only if the key is unchanged. */
  readonly modifyIndex: number;
  /** An opaque integer stored with the value. */
  readonly flags: bigint;
  /** ID of the session that holds the key's lock. */
  readonly session: string | undefined;
  /** Expiry time of a key with a TTL. */
  readonly expiresAt: Date | undefined;
}

/** One version in a key's history. */
export interface KvHistoryEntry<T> {
  /** Index of the change. Pass it to `revert`. */
  readonly version: number;
  /** `set`, `revert`, `delete`, `expire` (by TTL) or `session` (deleted with its session). */
  readonly operation: string;
  /** The value that was written; `undefined` for a deletion, or if the view cannot decode it. */
  readonly value: T | undefined;
  /** Time of the change; `undefined` for a value that is older than the history. */
  readonly time: Date | undefined;
  /** Accessor ID of the writer's token; `undefined` without ACLs, and for changes that the servers made. */
  readonly accessorId: string | undefined;
}

/** Options for conditional writes. */
export interface KvCasOptions extends CallOptions {
  /** Check-and-set: writes only if the key's `modifyIndex` equals this value. 0 means that the key must not exist. */
  readonly cas?: number | undefined;
}

/** Options for `kv.update`. `timeoutMs` covers all attempts. */
export interface KvUpdateOptions extends CallOptions {
  /** Deletes the key after this time. Without it, `update` keeps the expiry, and `put` removes it. Needs Proconsul. */
  readonly ttlMs?: number | undefined;
}

/** Options for `kv.put`. */
export interface KvPutOptions extends KvCasOptions, KvUpdateOptions {
  /** An opaque unsigned 64-bit integer to store with the value. Defaults to 0. */
  readonly flags?: number | bigint | undefined;
}

/** Options for `kv.keys`. */
export interface KvKeysOptions extends CallOptions {
  /** Truncates keys after the first separator that follows the prefix, like a directory listing. */
  readonly separator?: string | undefined;
}

/** A validation function, or an object with a `parse` method such as a Zod schema. Throws for an invalid value. */
export type Parser<T> = ((value: unknown) => T) | { parse(value: unknown): T };

/** Converts between values and the stored bytes. */
export interface KvCodec<T> {
  /** Serializes a value. */
  encode(value: T): Uint8Array;
  /** Parses stored bytes. Throws if they are invalid. */
  decode(bytes: Uint8Array): T;
}
