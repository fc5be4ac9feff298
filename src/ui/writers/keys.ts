/** Writers of single keys. Every write of a value is a check-and-set. */
import { ClientUseError } from "../../client/http/errors.ts";
import { problemOf } from "../../client/http/problem.ts";
import { kvCommit, type KvChange } from "../../client/kv/changes.ts";
import { markCounters } from "../../client/kv/counter-marks.ts";
import { exactKey, kvDelete, kvGet, kvPut, type KvPair, type WithheldItem } from "../../client/kv/kv.ts";
import { kvReadItems } from "../../client/kv/withheld-item.ts";
import { defaultTxnBytesMax } from "../../domain/kv-limits.ts";
import { parentOfSequenceKey } from "../../domain/sequence-keys.ts";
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
    const counters = target.seen === undefined ? [] : await findCounters(agent, [{ ...content, ...target }]);
    const isSaved = await put(agent, target, content);
    if (isSaved) await markCounters(agent, counters);

    try {
      return { isSaved, current: await kvGet(agent, exactKey(target.key)) };
    } catch (error) {
      if (!isSaved || problemOf(error) === undefined) throw error;
      return { isSaved, current: "unknown" };
    }
  },
};

/** Reads a key with its queue state and its counter mark. */
async function readFully(agent: WriteAgent, key: string): Promise<KvPair | undefined> {
  return (await kvReadItems(agent, exactKey(key), { recurse: false })).found[0];
}

type NewValue = {
  readonly key: string;
  readonly value: Uint8Array;
  readonly isCounter?: boolean | undefined;
};

/** Returns the writes that give a counter another integer. They remove its mark, which must be set again. */
async function findCounters(agent: WriteAgent, writes: readonly NewValue[]): Promise<readonly NewValue[]> {
  const counters = [];
  for (const { key, value } of writes) {
    const isInteger = /^-?\d+$/u.test(new TextDecoder().decode(value));
    if (isInteger && (await readFully(agent, key))?.IsCounter === true) {
      counters.push({ key, value, isCounter: true });
    }
  }
  return counters;
}

/** Returns the state of a delayed item or a dead letter that has attempts. A plain write would reset their count. */
async function findItem(agent: WriteAgent, { key, value }: NewValue): Promise<WithheldItem | undefined> {
  // The state needs a transaction, which has no room for the largest values.
  if (parentOfSequenceKey(key) === undefined || value.length > defaultTxnBytesMax / 2) return undefined;
  const item = (await readFully(agent, key))?.Item;
  return item?.attempts === undefined ? undefined : item;
}

/** Returns false if the check-and-set failed. */
async function put(agent: WriteAgent, { key, seen }: SeenKey, content: KeyContent): Promise<boolean> {
  const expects = seen?.ModifyIndex ?? 0;
  const ttlMs = content.ttlMs === "keep" ? await readRemainingTtl(agent, seen) : content.ttlMs;
  const write = { ...content, key, ttlMs };
  const item = seen && (await findItem(agent, write));
  if (item === undefined && !key.startsWith("/")) {
    return kvPut(agent, { ...write, condition: { kind: "cas", modifyIndex: BigInt(expects) } });
  }

  // Only a transaction takes an item or a leading slash. It reports a denial like a conflict.
  const [refusal] = await kvCommit(agent, [{ ...write, kind: "put", item, expects }]);
  if (refusal === undefined) return true;
  if ((await kvGet(agent, exactKey(key)))?.ModifyIndex !== seen?.ModifyIndex) return false;
  throw new ClientUseError(refusal);
}

async function readRemainingTtl(agent: WriteAgent, pair: KvPair | undefined): Promise<number | undefined> {
  if (pair?.ExpiresAt === undefined) return undefined;
  return pair.ExpiresAt - (await readClockOffset(agent)) - Date.now();
}

/** Returns the deleted entry, for an undo. */
export const keyDeletion: Writer<KvPair, undefined, KvPair> = {
  identify: ({ Key }) => identify({ key: Key }),
  async write(agent, { Key, ModifyIndex }) {
    // Deleting an absent key would succeed.
    const key = exactKey(Key);
    const deleted = await requirePresent(readFully(agent, Key));

    const isDeleted = await kvDelete(agent, { kind: "cas", key, modifyIndex: BigInt(ModifyIndex) });
    if (!isDeleted) throw new RefusedWrite("changed");
    return deleted;
  },
};

/** Saves the edits of a folder's table in one transaction. Returns the reasons for a rollback. */
export const folderSave: Writer<string, readonly KvChange[], readonly string[]> = {
  identify: (prefix) => identify({ key: prefix }),
  async write(agent, _prefix, changes) {
    const counters = await findCounters(
      agent,
      changes.filter((change) => change.kind === "put"),
    );
    const complete = changes.map(async (change) =>
      change.kind === "put" ? { ...change, item: await findItem(agent, change) } : change,
    );
    const refusals = await kvCommit(agent, await Promise.all(complete));
    if (refusals.length === 0) await markCounters(agent, counters);
    return refusals;
  },
};
