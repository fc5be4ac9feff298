/** The changes of KV entries within one command. */
import { firstIndexWhere } from "../../lib/collections/binary-search.ts";

/** Holds one change for each key, in the order of the keys' first changes. */
export class KeyChanges<Change extends { readonly before: unknown }> {
  readonly #keys: string[] = [];
  readonly #changes: Change[] = [];
  /**
   * Positions of the keys from the first that came out of order. Those before it ascend, as in most large commands, and
   * need no hash map, whose growth would take a quarter of a tree's deletion.
   */
  #unordered: Map<string, number> | undefined;

  get size(): number {
    return this.#keys.length;
  }

  keys(): readonly string[] {
    return this.#keys;
  }

  /** Returns a copy. */
  list(): Change[] {
    return this.#changes.slice();
  }

  /** A key's first `before` and last `after` count. */
  add(key: string, change: Change): void {
    const keys = this.#keys;
    const changes = this.#changes;
    if (this.#unordered !== undefined || (keys.length > 0 && key <= (keys[keys.length - 1] as string))) {
      const position = this.#positionOf(key);
      if (position !== undefined) {
        changes[position] = { ...change, before: (changes[position] as Change).before };
        return;
      }
      (this.#unordered ??= new Map()).set(key, keys.length);
    }

    keys.push(key);
    changes.push(change);
  }

  #positionOf(key: string): number | undefined {
    const keys = this.#keys;
    const ascendingCount = keys.length - (this.#unordered?.size ?? 0);
    const position = firstIndexWhere(ascendingCount, (at) => (keys[at] as string) >= key);
    return keys[position] === key ? position : this.#unordered?.get(key);
  }
}
