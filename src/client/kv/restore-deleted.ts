/** Restores the keys of a deletion from the key history, for the CLI and the UI. */
import { parseCounter } from "../../domain/counter-value.ts";
import * as codes from "../../domain/errors/codes.ts";
import { hasCode } from "../../domain/errors/match.ts";
import { StatusError } from "../http/errors.ts";
import type { HttpClient } from "../http/http-client.ts";
import { isRefusal } from "../http/receipts.ts";
import { kvCommit } from "./changes.ts";
import { kvRevert, kvVersion, type KvDeletedKey, type KvVersion } from "./history.ts";
import { exactKey, kvPut } from "./kv.ts";
import { parseWithheldItem } from "./withheld-item.ts";

export interface Restorable {
  readonly key: KvDeletedKey;
  readonly version: KvVersion | StatusError | undefined;
}

/** Concurrent requests while restoring a prefix. */
export const restoreRequestsMax = 16;

/** Returns the keys of the latest deletion that has any to restore, including its exempt ones. */
export function latestDeletionIn(all: readonly KvDeletedKey[], nowMs: number): readonly KvDeletedKey[] {
  let latest = 0;
  for (const key of all) if (exemptionOf(key, nowMs) === undefined) latest = Math.max(latest, key.Version);
  return all.filter(({ Version }) => Version === latest);
}

/** Reads a key's last value. Read all first: in a full history, the writes displace the versions of the others. */
export async function readRestorable(client: HttpClient, key: KvDeletedKey): Promise<Restorable> {
  return {
    key,
    version: await orRefusal(kvVersion(client, { Key: exactKey(key.Key), Version: key.LastVersion })),
  };
}

/** Returns true, false if the key or its history has changed, or the agent's reason for refusing the key. */
export async function restoreDeletedKey(
  client: HttpClient,
  restorable: Restorable,
  nowMs: number,
): Promise<boolean | string> {
  const result = await orRefusal(writeBack(client, restorable, nowMs));
  return result instanceof StatusError ? result.message : result;
}

/** Returns the reason to leave a deleted key alone. A lock or a heartbeat belongs to a process, not to the data. */
export function exemptionOf(
  { Operation, Session, ExpiresAt }: KvDeletedKey,
  nowMs: number,
): string | undefined {
  if (Operation === "expire" || (ExpiresAt ?? Infinity) <= nowMs) return "its TTL has passed";
  return Operation === "session" || Session !== "" ? "a session held it" : undefined;
}

/** Returns an agent's refusal of one key, so that the others go on. Rejects with other failures. */
async function orRefusal<T>(request: Promise<T>): Promise<T | StatusError> {
  try {
    return await request;
  } catch (error) {
    if (error instanceof StatusError && isRefusal(error.status)) return error;
    throw error;
  }
}

/** Returns false if the key or its history has changed, or the reason for which a transaction failed. */
async function writeBack(
  client: HttpClient,
  { key: { Key: key, LastVersion, ExpiresAt, Item }, version }: Restorable,
  nowMs: number,
): Promise<boolean | string> {
  if (version === undefined) return false;
  if (version instanceof StatusError) {
    // Agents refuse unprintable characters in a path. A revert has the key in its query, but cannot set a TTL.
    if (version.status !== 400 || ExpiresAt !== undefined) throw version;
    return kvRevert(client, { key, version: LastVersion, cas: 0 });
  }

  const ttlMs = ExpiresAt === undefined ? undefined : ExpiresAt - nowMs;
  const item = parseWithheldItem(Item, key);
  // Only a transaction takes an item or a leading slash.
  if (item !== undefined || key.startsWith("/")) {
    const put = {
      kind: "put",
      key,
      value: version.Value,
      flags: version.Flags,
      ttlMs,
      item,
      expects: 0,
    } as const;
    const [refusal] = await kvCommit(client, [put]);
    if (refusal !== undefined && !hasCode(refusal, codes.staleIndex)) return refusal;
    return refusal === undefined;
  }

  // Only the server knows the mark of a counter, but its revert cannot set a TTL.
  if (ttlMs === undefined && version.Value.length > 0 && parseCounter(version.Value) !== undefined) {
    const reverted = await orRefusal(kvRevert(client, { key, version: LastVersion, cas: 0 }));
    if (!(reverted instanceof StatusError)) return reverted;
    if (!hasCode(reverted.body, codes.unknownVersion)) throw reverted;
  }

  const condition = { kind: "cas", modifyIndex: 0n } as const;
  return kvPut(client, { key, value: version.Value, flags: version.Flags, ttlMs, condition });
}
