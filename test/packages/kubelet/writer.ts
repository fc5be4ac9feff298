import { expect } from "bun:test";
import { setTimeout as sleep } from "node:timers/promises";
import { until } from "../../../src/runtime/testing/until.ts";
import { serverApis, type Api } from "./api.ts";
import { timeoutMs } from "./settings.ts";

const pauseMs = 250;

/** Writes one new key after another until it is disposed, and retries none. Each value equals its key. */
export class Writer implements AsyncDisposable {
  readonly acknowledged: string[] = [];
  readonly failures: string[] = [];
  readonly #prefix = `writes/${Date.now()}/`;
  readonly #done: Promise<void>;
  #isStopped = false;

  constructor(api: Api) {
    this.#done = this.#write(api);
  }

  /** Waits for this many further acknowledgements. */
  async advance(count: number): Promise<void> {
    const target = this.acknowledged.length + count;
    const explain = (): string => this.summary();
    await until(`${count} writes`, () => this.acknowledged.length >= target, { timeoutMs, explain });
  }

  /** Checks that each server's own copy has every write that was acknowledged before this call. */
  async expectNoLoss(): Promise<void> {
    const expected = [...this.acknowledged];
    await this.advance(2);
    const marker = this.acknowledged.at(-1);

    for (const api of await serverApis()) {
      await until("the server to catch up", () => api(`GET kv/${marker}?stale`));
      const response = await api(`GET kv/${this.#prefix}?recurse&stale`);
      const entries = (await response.json()) as readonly { readonly Key: string; readonly Value: string }[];
      const values = new Map(entries.map(({ Key, Value }) => [Key, atob(Value)]));
      expect(expected.filter((key) => values.get(key) !== key)).toEqual([]);
    }
  }

  summary(): string {
    const counts = `${this.acknowledged.length} writes were acknowledged, and ${this.failures.length} failed`;
    return [counts, ...new Set(this.failures.slice(-10))].join("\n");
  }

  [Symbol.asyncDispose](): Promise<void> {
    this.#isStopped = true;
    return this.#done;
  }

  async #write(api: Api): Promise<void> {
    for (let count = 0; !this.#isStopped; count += 1) {
      const key = `${this.#prefix}${count}`;
      const result = await api(`PUT kv/${key}`, key)
        .then((response) => response.text())
        .catch(String);
      if (result.trim() === "true") this.acknowledged.push(key);
      else this.failures.push(result);
      await sleep(pauseMs);
    }
  }
}
