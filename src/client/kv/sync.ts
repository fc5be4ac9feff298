/** Makes the keys under a prefix equal to a set of files, in one transaction. */
import { toBase64 } from "../../lib/bytes/base64.ts";
import { sameBytes } from "../../lib/bytes/same-bytes.ts";
import { StatusError } from "../http/errors.ts";
import type { HttpClient } from "../http/http-client.ts";
import type { KvPair } from "./kv.ts";
import { sendTxn } from "./txn.ts";

export interface SyncStep {
  readonly key: string;
  /** `keep`: the key has no file, but stays. `locked`: the key differs from its file, but a session holds it. */
  readonly action: "create" | "update" | "delete" | "same" | "keep" | "locked";
  readonly note: string;
  readonly current: KvPair | undefined;
  /** Content of the key's file. */
  readonly value: Uint8Array | undefined;
}

export interface SyncOptions {
  /** Ends with a slash, or is empty. */
  readonly prefix: string;
  readonly prune: boolean;
  /** Reports whether a file of this relative path would have been skipped. Its key is not pruned. */
  isExcluded(path: string): boolean;
}

/** Compares files, by relative path, with the keys under the prefix. Returns the steps in key order. */
export function planSync(
  files: ReadonlyMap<string, Uint8Array>,
  pairs: readonly KvPair[],
  options: SyncOptions,
): readonly SyncStep[] {
  const { prefix } = options;
  const stored = new Map(pairs.map((pair) => [pair.Key, pair]));
  const values = new Map([...files].map(([path, value]) => [prefix + path, value]));
  const folders = new Set([prefix, ...[...values.keys()].flatMap(foldersOf)]);
  const extra = pairs.filter(
    ({ Key, Value }) => !values.has(Key) && !(folders.has(Key) && Value.length === 0),
  );
  return [
    ...[...values].map(([key, value]) => ({
      key,
      value,
      current: stored.get(key),
      ...planFile(value, stored.get(key)),
    })),
    ...extra.map((current) => ({
      key: current.Key,
      value: undefined,
      current,
      ...planExtra(current, options),
    })),
  ].sort((a, b) => (a.key < b.key ? -1 : 1));
}

export function isChange({ action }: SyncStep): boolean {
  return action === "create" || action === "update" || action === "delete";
}

/**
 * Applies the changes, unless a key that has a file or is to be deleted was written since the plan. Returns the reasons
 * for a rollback; empty on success. Rejects with status 413, having written nothing, if the changes exceed the limits.
 */
export async function applySync(client: HttpClient, steps: readonly SyncStep[]): Promise<readonly string[]> {
  const changes = steps.filter(isChange);
  const guards = steps.filter(({ action }) => action === "same");
  const commit = async (all: readonly SyncStep[]): Promise<readonly string[]> =>
    (await sendTxn(client, all.map(operationOf))).errors.map(({ What }) => What);
  try {
    return await commit([...changes, ...guards]);
  } catch (error) {
    // A large folder must not prevent a small change.
    if (guards.length === 0 || !(error instanceof StatusError) || error.status !== 413) throw error;
    return commit(changes);
  }
}

type Decision = Pick<SyncStep, "action" | "note">;

function planFile(value: Uint8Array, current: KvPair | undefined): Decision {
  if (current === undefined) return { action: "create", note: "" };
  const hasTtl = current.ExpiresAt !== undefined;
  if (!hasTtl && sameBytes(value, current.Value)) return { action: "same", note: "" };
  if (current.Session !== "") return { action: "locked", note: `session ${current.Session} holds it` };
  return { action: "update", note: hasTtl ? "removes its TTL" : "" };
}

/** Locks and keys with a TTL belong to running programs, not to the folder. */
function planExtra({ Key, Session, ExpiresAt }: KvPair, options: SyncOptions): Decision {
  if (Session !== "") return { action: "keep", note: `session ${Session} holds it` };
  if (ExpiresAt !== undefined) return { action: "keep", note: "it has a TTL" };
  if (options.isExcluded(Key.slice(options.prefix.length)))
    return { action: "keep", note: "files of this name are skipped" };
  // The API replaces the invalid bytes, so the name is not that of the stored key.
  if (Key.includes("\ufffd")) return { action: "keep", note: "its name is not UTF-8" };
  return options.prune ? { action: "delete", note: "" } : { action: "keep", note: "it has no file" };
}

function foldersOf(key: string): readonly string[] {
  return [...key.matchAll(/\//gu)].map(({ index }) => key.slice(0, index + 1));
}

function operationOf({ key, action, current, value }: SyncStep): object {
  const guard = { Key: key, Index: current?.ModifyIndex ?? 0 };
  if (value === undefined) return { KV: { Verb: "delete-cas", ...guard } };
  if (action === "same") return { KV: { Verb: "check-index", ...guard } };
  return { KV: { Verb: "cas", ...guard, Value: toBase64(value), Flags: current?.Flags ?? 0n } };
}
