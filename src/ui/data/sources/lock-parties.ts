/** Source for the holders and waiters of locks. It polls, since waiters have no stream topic. */
import { readLocks, type ListedLock } from "../../../client/locks/lock-list.ts";
import type { Source } from "../live.ts";
import type { Listing } from "./listing.ts";

const locksPerPage = 1000;

/** Reads the holders and waiters of one key, or of the first locked keys under a prefix. */
export function locksOf(
  key: string,
  { recurse }: { readonly recurse: boolean },
): Source<Listing<ListedLock>> {
  return {
    topics: [],
    pollIntervalMs: 1_500,
    key: `lock parties ${recurse} ${key}`,
    needs: [{ Resource: "key" }],
    read: async (agent, options) => {
      const { found, ...reading } = await readLocks(agent, key, { ...options, recurse });
      return { ...reading, value: { rows: found, isCutOff: found.length >= locksPerPage } };
    },
  };
}
