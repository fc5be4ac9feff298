/** Finds the keys of a deletion whose history has been purged since. */
import { problemOf } from "../../../../client/http/problem.ts";
import { kvGetMany } from "../../../../client/kv/changes.ts";
import { kvAllDeletedKeys } from "../../../../client/kv/history.ts";
import { exactKey } from "../../../../client/kv/kv.ts";
import type { AgentApi } from "../../../data/live.ts";
import { commonPrefix } from "../../../model/kv/deletion.ts";

const timeoutMs = 5_000;

export class PurgedKeys {
  readonly #keys: readonly string[];
  readonly #mayOverflow: boolean;
  /** Keys that the history has listed. The others may never have fitted into it. */
  readonly #listed = new Set<string>();
  readonly #purged = new Set<string>();

  /** With `mayOverflow`, a limit may drop a part of the keys, so only the loss of all counts as a purge. */
  constructor(keys: readonly string[], mayOverflow: boolean) {
    this.#keys = keys;
    this.#mayOverflow = mayOverflow;
  }

  has(key: string): boolean {
    return this.isTotal || this.#purged.has(key);
  }

  /** True if nothing that the history listed is left. */
  get isTotal(): boolean {
    return this.#purged.size > 0 && this.#purged.size === this.#listed.size;
  }

  /** Compares the history with the earlier reads. A failed read changes nothing, and Consul has no history. */
  async refresh(agent: AgentApi): Promise<void> {
    const signal = AbortSignal.timeout(timeoutMs);
    try {
      const prefix = exactKey(commonPrefix(this.#keys));
      const { found } = await kvAllDeletedKeys(agent, prefix, { all: true, signal });
      const listed = new Set(found.map(({ Key }) => Key));
      for (const key of this.#keys) if (listed.has(key)) this.#listed.add(key);

      const missing = [...this.#listed].filter((key) => !listed.has(key));
      if (this.#mayOverflow && missing.length < this.#listed.size) return;
      // The list also omits a key that exists again.
      const unchecked = missing.filter((key) => !this.#purged.has(key));
      const recreated = await kvGetMany(agent, unchecked, { signal });
      for (const key of unchecked) {
        if (recreated.has(key)) this.#listed.delete(key);
        else this.#purged.add(key);
      }
    } catch (error) {
      if (!signal.aborted && problemOf(error) === undefined) throw error;
    }
  }
}
