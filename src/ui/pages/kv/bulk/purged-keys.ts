/** Finds the keys of a deletion whose history has been purged since. */
import { problemOf } from "../../../../client/http/problem.ts";
import { kvGetMany } from "../../../../client/kv/changes.ts";
import { kvAllDeletedKeys } from "../../../../client/kv/history.ts";
import { exactKey } from "../../../../client/kv/kv.ts";
import type { AgentApi } from "../../../data/live.ts";
import { versionsOf } from "../../../data/sources/key-history.ts";
import { commonPrefix } from "../../../model/kv/deletion.ts";

const pollTimeoutMs = 5_000;
const listTimeoutMs = 30_000;

/** Resolves to undefined if the read fails. */
async function tryRead<T>(
  signal: AbortSignal,
  read: (signal: AbortSignal) => Promise<T>,
): Promise<T | undefined> {
  try {
    return await read(signal);
  } catch (error) {
    if (!signal.aborted && problemOf(error) === undefined) throw error;
    return undefined;
  }
}

/** Reads an index that lies between the earlier purges of a key's namespace and the later ones. */
export function readHistoryIndex(agent: AgentApi, key: string): Promise<number | undefined> {
  return tryRead(AbortSignal.timeout(pollTimeoutMs), async (signal) =>
    Number((await versionsOf(key).read(agent, { signal })).index),
  );
}

export class PurgedKeys {
  readonly #keys: readonly string[];
  readonly #purged = new Set<string>();
  /** The purges up to this index precede the deletion, or have been checked. */
  #checkedIndex: number | undefined;
  #isTotal = false;

  /** `startIndex` is `readHistoryIndex` at the time of the deletion. Without it, the first refresh reads it. */
  constructor(keys: readonly string[], startIndex: number | undefined) {
    this.#keys = keys;
    this.#checkedIndex = startIndex;
  }

  has(key: string): boolean {
    return this.#purged.has(key);
  }

  /** True if a purge has left no key to restore. */
  get isTotal(): boolean {
    return this.#isTotal;
  }

  /** Costs one small request, unless there is a new purge. A failed read changes nothing. */
  async refresh(agent: AgentApi): Promise<void> {
    const [first = ""] = this.#keys;
    const reading = await tryRead(AbortSignal.timeout(pollTimeoutMs), (signal) =>
      versionsOf(first).read(agent, { signal }),
    );
    if (reading === undefined) return;
    this.#checkedIndex ??= Number(reading.index);

    const { purgeIndex } = reading.value;
    if (purgeIndex <= this.#checkedIndex) return;
    await tryRead(AbortSignal.timeout(listTimeoutMs), async (signal) => {
      await this.#compare(agent, signal);
      this.#checkedIndex = purgeIndex;
    });
  }

  async #compare(agent: AgentApi, signal: AbortSignal): Promise<void> {
    const { found } = await kvAllDeletedKeys(agent, exactKey(commonPrefix(this.#keys)), {
      all: true,
      signal,
    });
    const listed = new Set(found.map(({ Key }) => Key));
    const missing = this.#keys.filter((key) => !listed.has(key) && !this.#purged.has(key));
    // The list also omits a key that exists again.
    const recreated = await kvGetMany(agent, missing, { signal });
    for (const key of missing) if (!recreated.has(key)) this.#purged.add(key);
    this.#isTotal = this.#purged.size > 0 && !this.#keys.some((key) => listed.has(key));
  }
}
