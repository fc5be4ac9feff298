/**
 * Retains read results until a dependency changes.
 *
 * A hot query costs one lookup, and all callers get the same object, which lets handlers render it once. The index is
 * not retained, since it can advance without a change in content.
 */
import { assert } from "../../lib/assert.ts";
import type { RetainedMap, Retention } from "../../lib/retention/retention.ts";
import { WatchSet, type WatchRegistry } from "./watch.ts";

/** A registration in the watch registry. */
const dependencyBytes = 256;

interface Entry {
  readonly value: unknown;
  readonly dependencies: WatchSet;
  readonly watching: Disposable;
}

export class ReadCache {
  readonly #watches: WatchRegistry;
  readonly #entries: RetainedMap<string, Entry>;

  constructor(watches: WatchRegistry, retention: Retention) {
    this.#watches = watches;
    this.#entries = retention.map(({ watching }) => watching[Symbol.dispose]());
  }

  /** Returns the retained value or computes it. Its dependencies are added to `watch` on both hit and miss. */
  read<T>(key: string, watch: WatchSet | undefined, compute: (dependencies: WatchSet) => T): T {
    const { value, dependencies } = this.#entries.get(key) ?? this.#compute(key, compute);
    watch?.include(dependencies);
    return value as T;
  }

  #compute(key: string, compute: (dependencies: WatchSet) => unknown): Entry {
    const dependencies = new WatchSet();
    const value = compute(dependencies);
    assert(!dependencies.isEmpty, "a cached result must have a dependency");
    const watching = this.#watches.watchFirst(dependencies, () => this.#entries.delete(key));
    const entry = { value, dependencies, watching };
    // The key has the caller's arguments, which the dependencies repeat.
    this.#entries.set(key, entry, 2 * key.length + dependencies.size * dependencyBytes);
    this.#entries.adopt(key, entry, value);
    return entry;
  }
}
