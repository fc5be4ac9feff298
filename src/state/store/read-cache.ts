/**
 * Retains read results until a dependency changes.
 *
 * A hot query costs one lookup, and all callers get the same object, which lets handlers render it once. The index is
 * not retained, since it can advance without a change in content.
 */
import { assert } from "../../lib/assert.ts";
import type { RetainedMap, Retention } from "../../lib/retention/retention.ts";
import type { ChangeLog, RowChange } from "./change-log.ts";
import { WatchSet, type WatchRegistry } from "./watch.ts";

/** A registration in the watch registry. */
const dependencyBytes = 256;

/** An outdated result, from which a read can take the parts that did not change. */
export interface Earlier<T> {
  readonly value: T;
  /** Returns all row changes since `value` was current, or `undefined` if they are unknown or more than `countMax`. */
  changes(countMax: number): readonly RowChange[] | undefined;
}

export interface CachedRead<T> {
  /** Gets the read's dependencies, on both hit and miss. */
  readonly watch: WatchSet | undefined;
  /** Keeps an outdated result for the next computation. */
  readonly isIncremental: boolean;
  compute(dependencies: WatchSet, earlier: Earlier<T> | undefined): T;
}

/** Derives a key that differs for all different arguments. */
export function readKey(method: string, args: unknown): string {
  return `${method}\0${argumentKey(args)}`;
}

function argumentKey(value: unknown): string {
  if (typeof value === "string") return `${value.length}"${value}`;
  assert(typeof value !== "function", "the arguments of a cached read are data");
  if (typeof value !== "object" || value === null) return String(value);
  if (Array.isArray(value)) return `[${value.map(argumentKey).join(",")}]`;
  assert(!(Symbol.iterator in value), "the collections among the arguments are arrays");
  let key = "{";
  const members = value as Readonly<Record<string, unknown>>;
  for (const name in members) key += `${name.length}"${name}${argumentKey(members[name])},`;
  return `${key}}`;
}

interface Entry {
  readonly value: unknown;
  readonly dependencies: WatchSet;
  readonly watching: Disposable;
  /** Set once a dependency has changed: an index of the change log at which the value was still current. */
  currentAt: number | undefined;
}

type Result = Omit<Entry, "watching">;

export class ReadCache {
  readonly #watches: WatchRegistry;
  readonly #changes: ChangeLog;
  readonly #entries: RetainedMap<string, Entry>;
  /** The keys of the outdated entries, oldest first. */
  readonly #outdated = new Map<Entry, string>();

  constructor(watches: WatchRegistry, changes: ChangeLog, retention: Retention) {
    this.#watches = watches;
    this.#changes = changes;
    this.#entries = retention.map((entry) => {
      entry.watching[Symbol.dispose]();
      this.#outdated.delete(entry);
    });
  }

  /** Returns the retained value or computes it. `undefined` is not retained: misses are unbounded in number. */
  read<T>(key: string, read: CachedRead<T>): T {
    let entry: Result | undefined = this.#entries.get(key);
    if (entry === undefined) entry = this.#compute(key, read, undefined);
    else if (entry.currentAt !== undefined) {
      const { value, currentAt } = entry;
      entry = this.#compute(key, read, {
        value: value as T,
        changes: (countMax) => this.#changes.rowsSince(currentAt, countMax),
      });
    }
    read.watch?.include(entry.dependencies);
    return entry.value as T;
  }

  /** Drops the outdated results that the change log no longer covers. Its limit thus bounds the old rows in them. */
  trim(): void {
    if (this.#outdated.size === 0) return;
    for (const [{ currentAt = 0 }, key] of this.#outdated) {
      if (this.#changes.covers(currentAt)) return;
      this.#entries.delete(key);
    }
  }

  /** Forgets all results, because a restore changes rows without logging them. */
  clear(): void {
    this.#entries.clear();
  }

  #compute<T>(key: string, read: CachedRead<T>, earlier: Earlier<T> | undefined): Result {
    const dependencies = new WatchSet();
    const value = read.compute(dependencies, earlier);
    assert(!dependencies.isEmpty, "a cached result must have a dependency");
    if (value === undefined) {
      this.#entries.delete(key);
      return { value, dependencies, currentAt: undefined };
    }
    const { isIncremental } = read;
    const watching = this.#watches.watchFirst(dependencies, () => {
      // The entry may have been evicted by an earlier watcher of the same commit.
      if (!isIncremental || this.#entries.get(key) !== entry) return this.#entries.delete(key, entry);
      entry.currentAt = this.#changes.lastIndex - 1;
      this.#outdated.set(entry, key);
    });
    const entry: Entry = { value, dependencies, watching, currentAt: undefined };
    // The key has the caller's arguments, which the dependencies repeat.
    this.#entries.set(key, entry, 2 * key.length + dependencies.size * dependencyBytes);
    this.#entries.adopt(key, entry, value);
    return entry;
  }
}
