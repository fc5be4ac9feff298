/** Writer that restores a whole deletion from the key history. */
import { ClientUseError } from "../../client/http/errors.ts";
import type { KvDeletedKey } from "../../client/kv/history.ts";
import {
  readRestorable,
  restoreDeletedKey,
  restoreRequestsMax,
  type Restorable,
} from "../../client/kv/restore-deleted.ts";
import { readClockOffset } from "../data/sources/key-clock.ts";
import { abbreviate } from "../text/abbreviate.ts";
import type { Writer } from "../writes/writer.ts";

export interface RestoreProgress {
  /** Receives the values. A repeated write keeps them, since the first may have displaced them from the history. */
  readonly values: Map<KvDeletedKey, Restorable>;
  /** Receives true for a restored key, and false for one that has changed. A repeated write sends only the others. */
  readonly results: Map<string, boolean>;
  readonly onProgress: () => void;
}

/** Restores the keys of one deletion, as `kv revert -deleted` does. A key that exists again stays as it is. */
export const deletionRestore: Writer<readonly KvDeletedKey[], RestoreProgress> = {
  identify: ([first]) => ({ name: first?.Key ?? "", reach: "datacenter" }),
  async write(agent, keys, { values, results, onProgress }) {
    const unread = keys.filter((key) => !values.has(key));
    await inGroups(unread, async (key) => values.set(key, await readRestorable(agent, key)));

    const offsetMs = await readClockOffset(agent);
    const unsent = [...values.values()].filter(({ key }) => !results.has(key.Key));
    const refusals: string[] = [];
    await inGroups(unsent, async (one) => {
      const result = await restoreDeletedKey(agent, one, Date.now() + offsetMs);
      if (typeof result === "string") refusals.push(`${one.key.Key}: ${result}`);
      else results.set(one.key.Key, result);
      onProgress();
    });
    if (refusals.length > 0) throw new ClientUseError(abbreviate(refusals));
  },
};

async function inGroups<T>(items: readonly T[], run: (item: T) => Promise<unknown>): Promise<void> {
  for (let at = 0; at < items.length; at += restoreRequestsMax) {
    const running = items.slice(at, at + restoreRequestsMax).map(run);
    // Reports a failure only after the others have ended, so that a retry repeats none of them.
    await Promise.allSettled(running);
    await Promise.all(running);
  }
}
