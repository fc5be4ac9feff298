/** Writers of single keys and their history. Every write of a value is a check-and-set. */
import { ClientUseError } from "../../client/http/errors.ts";
import { problemOf } from "../../client/http/problem.ts";
import { kvCommit, type KvChange } from "../../client/kv/changes.ts";
import { kvPurge, kvRevert } from "../../client/kv/history.ts";
import { kvKeep } from "../../client/kv/history-rules.ts";
import { exactKey, kvDelete, kvGet, kvPut, type KvPair } from "../../client/kv/kv.ts";
import { readClockOffset } from "../data/sources/key-clock.ts";
import type { Content } from "../model/kv/draft.ts";
import {
  RefusedWrite,
  requirePresent,
  type Identity,
  type WriteAgent,
  type Writer,
} from "../writes/writer.ts";

export interface SeenKey {
  readonly key: string;
  /** Entry that the write replaces; undefined if the key must not exist. */
  readonly seen: KvPair | undefined;
}

export interface KeyContent extends Content {
  /** `keep` keeps the entry's expiry time, and undefined makes the key permanent. */
  readonly ttlMs: number | "keep" | undefined;
}

export interface KeySaveResult {
  readonly isSaved: boolean;
  /** Entry after the attempt. `unknown` if it was saved but could not be read back. */
  readonly current: KvPair | "unknown" | undefined;
}

const identify = ({ key }: { readonly key: string }): Identity => ({ name: key, reach: "datacenter" });

export const keySave: Writer<SeenKey, KeyContent, KeySaveResult> = {
  identify,
  async write(agent, target, content) {
    const isSaved = await put(agent, target, content);

    try {
      return { isSaved, current: await kvGet(agent, exactKey(target.key)) };
    } catch (error) {
      if (!isSaved || problemOf(error) === undefined) throw error;
      return { isSaved, current: "unknown" };
    }
  },
};

/** Returns false if the check-and-set failed. */
async function put(agent: WriteAgent, { key, seen }: SeenKey, content: KeyContent): Promise<boolean> {
  const expects = seen?.ModifyIndex ?? 0;
  const ttlMs = content.ttlMs === "keep" ? await readRemainingTtl(agent, seen) : content.ttlMs;
  const write = { ...content, key, ttlMs };
  if (!key.startsWith("/")) {
    return kvPut(agent, { ...write, condition: { kind: "cas", modifyIndex: BigInt(expects) } });
  }

  // Only a transaction takes a leading slash. It reports a denial like a conflict.
  const [refusal] = await kvCommit(agent, [{ ...write, kind: "put", expects }]);
  if (refusal === undefined) return true;
  if ((await kvGet(agent, exactKey(key)))?.ModifyIndex !== seen?.ModifyIndex) return false;
  throw new ClientUseError(refusal);
}

async function readRemainingTtl(agent: WriteAgent, pair: KvPair | undefined): Promise<number | undefined> {
  if (pair?.ExpiresAt === undefined) return undefined;
  return pair.ExpiresAt - (await readClockOffset(agent)) - Date.now();
}

export const keyDeletion: Writer<KvPair> = {
  identify: ({ Key }) => identify({ key: Key }),
  async write(agent, { Key, ModifyIndex }) {
    // Deleting an absent key would succeed.
    const key = exactKey(Key);
    await requirePresent(kvGet(agent, key));

    const isDeleted = await kvDelete(agent, { kind: "cas", key, modifyIndex: BigInt(ModifyIndex) });
    if (!isDeleted) throw new RefusedWrite("changed");
  },
};

/** Saves the edits of a folder's table in one transaction. Returns the reasons for a rollback. */
export const folderSave: Writer<string, readonly KvChange[], readonly string[]> = {
  identify: (prefix) => identify({ key: prefix }),
  write: (agent, _prefix, changes) => kvCommit(agent, changes),
};

export interface KeyVersion {
  readonly key: string;
  readonly version: number;
}

/** The input is the entry that the version replaces; undefined for a deleted key. */
export const keyRestore: Writer<KeyVersion, KvPair | undefined> = {
  identify,
  async write(agent, target, seen) {
    const isRestored = await kvRevert(agent, { ...target, cas: seen?.ModifyIndex ?? 0 });
    if (!isRestored) throw new RefusedWrite("changed");
  },
};

export const historyPurge: Writer<{ readonly key: string; readonly recurse: boolean }> = {
  identify,
  write: (agent, target) => kvPurge(agent, target),
};

/** The input is the prefix of the new rule, which applies to all namespaces. */
export const valueKeeping: Writer<string, string> = {
  identify: (name) => ({ name, reach: "datacenter", namespace: null }),
  write: (agent, _offered, prefix) => kvKeep(agent, { prefix }),
};
