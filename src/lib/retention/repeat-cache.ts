/** Responses that a listener repeats while their permit holds, keyed by the whole request. One cache per thread. */
import { hashText, Recurrence } from "./recurrence.ts";
import { usePermit, type RepeatPermit } from "./repeat-permits.ts";
import type { RetainedMap, Retention } from "./retention.ts";

const keyLengthMax = 2_048;

export interface PermittedResponse<T> {
  readonly value: T;
  readonly bytes: number;
  readonly permit: RepeatPermit;
  /** Time on this thread's clock at which it sent the request. */
  readonly sentMs: number;
}

export class RepeatCache<T> {
  readonly #words: () => Int32Array;
  readonly #entries: RetainedMap<string, PermittedResponse<T> & { readonly hash: number }>;
  readonly #recurrence = new Recurrence();

  /** `words` returns `RepeatPermits.words`. */
  constructor(retention: Retention, words: () => Int32Array) {
    this.#entries = retention.map();
    this.#words = words;
  }

  /** Returns the response and counts its use, if its permit holds. */
  find(key: string, nowMs: number): T | undefined {
    const entry = this.#entries.get(key);
    if (entry === undefined) return undefined;
    if (nowMs < entry.sentMs + entry.permit.validForMs && usePermit(this.#words(), entry.permit)) {
      this.#recurrence.used(entry.hash);
      return entry.value;
    }
    this.#entries.delete(key);
    return undefined;
  }

  /** Records a miss. Returns true if the request should ask for a permit. */
  wantsPermit(key: string): boolean {
    return key.length <= keyLengthMax && this.#recurrence.admits(hashText(key));
  }

  store(key: string, response: PermittedResponse<T>): void {
    this.#entries.set(key, { ...response, hash: hashText(key) }, response.bytes + key.length);
  }

  clear(): void {
    this.#entries.clear();
  }
}
