/** Answers what a large command has changed, so that its commit visits the watches instead of the changes. */
import { hasScopePrefix } from "../../domain/qualified-name.ts";
import type { SlicedWork } from "../../lib/async/sliced-work.ts";
import { OrderedMap } from "../../lib/collections/ordered-map.ts";

export class KeyLookup {
  readonly #keys = new OrderedMap<true>();
  #hasDefaultNamespace = false;

  static *of(keys: Iterable<string>): SlicedWork<KeyLookup> {
    const lookup = new KeyLookup();
    for (const key of keys) {
      lookup.#keys.set(key, true);
      lookup.#hasDefaultNamespace ||= !hasScopePrefix(key);
      yield;
    }
    return lookup;
  }

  has(key: string): boolean {
    return this.#keys.has(key);
  }

  /** The empty prefix is that of the default namespace. */
  hasPrefix(prefix: string): boolean {
    if (prefix === "") return this.#hasDefaultNamespace;
    return this.#keys.firstEntryFrom(prefix)?.[0].startsWith(prefix) === true;
  }
}

export interface ChangeLookup {
  readonly topics: ReadonlySet<string>;
  readonly indexes: ReadonlySet<string>;
  readonly keys: KeyLookup;
  /** These end only retained copies. */
  readonly amendedKeys: KeyLookup;
}
