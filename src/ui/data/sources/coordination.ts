/** Sources for locks and leases. They poll, since waiters and renewals have no stream topic. */
import { listLeases, type ListedLease } from "../../../client/leases/lease-list.ts";
import { readLocks, type ListedLock } from "../../../client/locks/lock-list.ts";
import type { Source } from "../live.ts";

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
