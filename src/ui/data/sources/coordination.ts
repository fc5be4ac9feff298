/** Sources for locks, work queues and leases. They poll, since waiters and renewals have no stream topic. */
import { listLeases, type ListedLease } from "../../../client/catalog/lease-list.ts";
import { kvCount } from "../../../client/kv/pages.ts";
import { kvSearch } from "../../../client/kv/search.ts";
import { readLocks, type ListedLock } from "../../../client/locks/lock-list.ts";
import { parentOfSequenceKey, sequencePrefix } from "../../../domain/sequence-keys.ts";
import type { AgentApi, Source } from "../live.ts";
import type { ReadOptions } from "../../../client/http/http-client.ts";

const polled = { topics: [], pollIntervalMs: 1_500 } as const;

/** The start of a list that may be too long to read at every poll. */
export interface Listing<Row> {
  readonly rows: readonly Row[];
  readonly isCutOff: boolean;
}

const locksPerPage = 1000;

/** Reads the holders and waiters of one key, or of the first locked keys under a prefix. */
export function locksOf(
  key: string,
  { recurse }: { readonly recurse: boolean },
): Source<Listing<ListedLock>> {
  return {
    ...polled,
    key: `lock parties ${recurse} ${key}`,
    read: async (agent, options) => {
      const { found, ...reading } = await readLocks(agent, key, { ...options, recurse });
      return { ...reading, value: { rows: found, isCutOff: found.length >= locksPerPage } };
    },
  };
}

export function leasesOf(search: string): Source<Listing<ListedLease>> {
  return {
    ...polled,
    key: `leases ${search}`,
    read: async (agent, options) => {
      const page = await listLeases(agent, search, options);
      return { ...page, value: { rows: page.value, isCutOff: (page.total ?? 0) > page.value.length } };
    },
  };
}

export interface Queue {
  readonly prefix: string;
  /** Includes the claimed items. */
  readonly itemCount: number;
}

const queuesMax = 25;

/** A queue is a folder with sequence keys, so an empty one does not exist. */
export function queuesOf(search: string): Source<Listing<Queue>> {
  return {
    key: `queues ${search}`,
    topics: [],
    pollIntervalMs: 3_000,
    read: async (agent, options) => {
      const { rows, isCutOff } = await findQueues(agent, search, options);
      const count = async (prefix: string): Promise<Queue> => ({
        prefix,
        itemCount: (await kvCount(agent, sequencePrefix(prefix), options)).total,
      });
      return { value: { rows: await Promise.all(rows.map(count)), isCutOff }, index: "0" };
    },
  };
}

async function findQueues(agent: AgentApi, search: string, options: ReadOptions): Promise<Listing<string>> {
  const words = [sequencePrefix("/"), ...(search.match(/\S+/gu) ?? [])];
  const found = new Set<string>();
  let after: string | undefined;
  for (let turn = 0; turn < queuesMax && found.size < queuesMax; turn += 1) {
    const { keys, next } = await kvSearch(agent, { ...options, words, inValues: false, limit: 100, after });
    for (const prefix of keys.map(parentOfSequenceKey)) if (prefix !== undefined) found.add(prefix);
    // Skips the rest of a long queue: the colon follows the digits.
    const last = parentOfSequenceKey(next ?? "");
    after = last === undefined ? next : `${sequencePrefix(last)}:`;
    if (after === undefined) break;
  }
  return { rows: [...found].slice(0, queuesMax), isCutOff: after !== undefined || found.size > queuesMax };
}
