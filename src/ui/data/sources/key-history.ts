/** Sources for key history. */
import * as codes from "../../../domain/errors/codes.ts";
import { hasCode } from "../../../domain/errors/match.ts";
import { ClientUseError, StatusError } from "../../../client/http/errors.ts";
import type { Reading } from "../../../client/http/http-client.ts";
import { problemOf } from "../../../client/http/problem.ts";
import {
  kvDeletedKeys,
  kvVersion,
  kvVersions,
  type KvDeletedKey,
  type KvHistoryReading,
  type KvVersion,
} from "../../../client/kv/history.ts";
import { kvHistoryRules, type KvHistoryRule } from "../../../client/kv/history-rules.ts";
import { exactKey, type KvPair } from "../../../client/kv/kv.ts";
import { listsChanges } from "../../model/kv/history.ts";
import type { Source } from "../live.ts";

/** `recording` is also `unsupported`, with a Consul agent or server. */
export type History<Row> = Omit<KvHistoryReading<Row>, "index">;

async function orUnsupported<Row>(reading: Promise<KvHistoryReading<Row>>): Promise<Reading<History<Row>>> {
  try {
    const { index, ...value } = await reading;
    return { value, index };
  } catch (error) {
    // A Consul agent ignores `?deleted`, and so rejects the root folder as an empty key.
    const isIgnored =
      error instanceof ClientUseError ||
      (error instanceof StatusError && hasCode(error.body, codes.missingKey));
    if (!isIgnored && problemOf(error)?.kind !== "absent") throw error;
    return { value: { found: [], recording: "unsupported", purgeIndex: 0, next: undefined }, index: "0" };
  }
}

/** A purge emits no change on the stream, so the lists are also refetched. */
const purgeable = { isErasable: true, refetchMs: 5_000 } as const;

/** Lists a key's versions without their values, newest first. */
export function versionsOf(key: string): Source<History<KvVersion>> {
  return {
    ...purgeable,
    key: `versions:${key}`,
    topics: [`key:${key}`],
    read: (agent, options) => orUnsupported(kvVersions(agent, exactKey(key), options)),
  };
}

/** Poll interval of data that hardly ever changes. */
const rarelyMs = 600_000;

/** Reads the values of versions that `versionsOf` lists. A version that is no longer retained is `undefined`. */
export function versionValues(
  Key: string,
  versions: readonly number[],
): Source<readonly (KvVersion | undefined)[]> {
  return {
    key: `version:${versions.join(",")}:${Key}`,
    isErasable: true,
    topics: [],
    pollIntervalMs: rarelyMs,
    read: async (agent, options) => ({
      value: await Promise.all(
        versions.map((Version) => kvVersion(agent, { Key: exactKey(Key), Version }, options)),
      ),
      index: "0",
    }),
  };
}

const deletedPageRows = 100;

/** Lists one page of the deleted keys under a prefix, at any depth. */
export function deletedBelow(prefix: string, after: string | undefined): Source<History<KvDeletedKey>> {
  return {
    ...purgeable,
    key: `deleted:${JSON.stringify([prefix, after])}`,
    needs: [{ Resource: "key", Segment: prefix }],
    topics: [`kv:${prefix}`],
    concerns: ({ op, key }, { found }) => op === "delete" || found.some(({ Key }) => Key === key),
    read: (agent, options) =>
      orUnsupported(
        kvDeletedKeys(agent, exactKey(prefix), { ...options, after, limit: deletedPageRows, all: true }),
      ),
  };
}

/** Reads the newest change of a key; null without a history. A new `ModifyIndex` makes it another source. */
export function lastChangeOf({
  Key,
  ModifyIndex,
}: Pick<KvPair, "Key" | "ModifyIndex">): Source<KvVersion | null> {
  return {
    key: `last-change:${ModifyIndex}:${Key}`,
    topics: [],
    pollIntervalMs: rarelyMs,
    read: async (agent, options) => {
      const { value } = await orUnsupported(kvVersions(agent, exactKey(Key), options));
      return { value: listsChanges(value.recording) ? (value.found[0] ?? null) : null, index: "0" };
    },
  };
}

/** Needs `operator:read`. */
export const historyRules: Source<readonly KvHistoryRule[]> = {
  key: "history rules",
  topics: [],
  read: async (agent, options) => ({ value: await kvHistoryRules(agent, options), index: "0" }),
};

/** Either version is `undefined` if it is not retained. */
interface KeyChange extends Readonly<Record<"before" | "after", KvVersion | undefined>> {
  readonly recording: string;
}

/** Reads a version of a key and the one before it, with their values if those were kept. */
export function keyChange(Key: string, version: number): Source<KeyChange> {
  return {
    key: `key change ${version} ${Key}`,
    isErasable: true,
    topics: [],
    read: async (agent, options) => {
      const { found, index, recording } = await kvVersions(agent, exactKey(Key), options);
      const wanted = [
        found.find(({ Version }) => Version < version),
        found.find(({ Version }) => Version === version),
      ];
      const [before, after] = await Promise.all(
        wanted.map(async (one) =>
          one?.ValueOmitted === false
            ? kvVersion(agent, { Key: exactKey(Key), Version: one.Version }, options)
            : one,
        ),
      );
      return { value: { before, after, recording }, index };
    },
  };
}
