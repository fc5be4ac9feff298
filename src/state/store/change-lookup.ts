/** Answers what a large command has changed, so that its commit visits the watches instead of the changes. */
import { hasScopePrefix } from "../../domain/qualified-name.ts";
import type { SlicedWork } from "../../lib/async/sliced-work.ts";
import { OrderedMap } from "../../lib/collections/ordered-map.ts";
import { firstIndexWhere } from "../../lib/collections/binary-search.ts";

const keysPerYield = 4;

export class KeyLookup {
  /** Most large commands write their keys in order, which needs no tree. */
  readonly #ascending: string[] = [];
  readonly #others = new OrderedMap<true>();
  #hasDefaultNamespace = false;

  static *of(keys: Iterable<string>): SlicedWork<KeyLookup> {
    const lookup = new KeyLookup();
    let last = "";
    let count = 0;
    for (const key of keys) {
      if (key > last) lookup.#ascending.push((last = key));
      else lookup.#others.set(key, true);
      lookup.#hasDefaultNamespace ||= !hasScopePrefix(key);
      count += 1;
      if (count % keysPerYield === 0) yield;
    }
    return lookup;
  }

  has(key: string): boolean {
    return this.#ascendingFrom(key) === key || this.#others.has(key);
  }

  /** The empty prefix is that of the default namespace. */
  hasPrefix(prefix: string): boolean {
    if (prefix === "") return this.#hasDefaultNamespace;
    return [this.#ascendingFrom(prefix), this.#others.firstEntryFrom(prefix)?.[0]].some((key) =>
      key?.startsWith(prefix),
    );
  }

  #ascendingFrom(key: string): string | undefined {
    const keys = this.#ascending;
    return keys[firstIndexWhere(keys.length, (at) => (keys[at] as string) >= key)];
  }
}

export interface ChangeLookup {
  readonly topics: ReadonlySet<string>;
  readonly indexes: ReadonlySet<string>;
  readonly keys: KeyLookup;
  /** These end only retained copies. */
  readonly amendedKeys: KeyLookup;
}
