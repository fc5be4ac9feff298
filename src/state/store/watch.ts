/**
 * Watches for blocking queries.
 *
 * A recording scope adds a read's dependencies to a `WatchSet`: topics, KV keys and key prefixes. A commit
 * reports the changed topics and keys, and only the matching watches fire. That costs O(changed keys × key length),
 * regardless of the number of idle watches. A large commit visits the watches instead. A watch fires at most once.
 */
import type { Brand } from "../../lib/brand.ts";
import type { Level } from "./slot.ts";
import { hasScopePrefix } from "../../domain/qualified-name.ts";
import { type ChangeLookup, KeyLookup } from "./change-lookup.ts";

/** Names a set of rows. Tables derive theirs from the declaration; a join declares its own beside its table. */
export type WatchTopic = Brand<string, "WatchTopic">;

/** Returns the topic `name`, or the one for `member` in the family `name`. Family names contain no slash. */
export function topic(name: string, member?: string): WatchTopic {
  return (member === undefined ? name : `${name}/${member}`) as WatchTopic;
}

const levelMarks: Readonly<Record<Level, string>> = { cluster: "!", partition: "^", scope: "" };

/** Returns a topic that means the same rows in all scopes that share data of this level. So do its members. */
export function topicAt(level: Level, name: string): WatchTopic {
  return topic(levelMarks[level] + name);
}

export function levelOfTopic(name: WatchTopic): Level {
  const mark = name[0];
  return mark === levelMarks.cluster ? "cluster" : mark === levelMarks.partition ? "partition" : "scope";
}

/**
 * Most blocking queries wait for a change of content. A retained reply also depends on the last indexes that it
 * reports, which can move without one.
 */
export type WatchExtent = "content" | "content and indexes";

/** Dependencies of one read. */
export class WatchSet {
  // Allocated lazily: reads are frequent, and most need only one kind.
  #topics: Set<string> | undefined;
  #kvKeys: Set<string> | undefined;
  #kvPrefixes: Set<string> | undefined;
  readonly #indexes: Set<string> | undefined;

  constructor(extent: WatchExtent = "content") {
    this.#indexes = extent === "content" ? undefined : new Set();
  }

  get recordsIndexes(): boolean {
    return this.#indexes !== undefined;
  }

  get indexes(): ReadonlySet<string> {
    return this.#indexes ?? nothing;
  }

  get size(): number {
    return this.topics.size + this.kvKeys.size + this.kvPrefixes.size;
  }

  get topics(): ReadonlySet<string> {
    return this.#topics ?? nothing;
  }

  get kvKeys(): ReadonlySet<string> {
    return this.#kvKeys ?? nothing;
  }

  get kvPrefixes(): ReadonlySet<string> {
    return this.#kvPrefixes ?? nothing;
  }

  get isEmpty(): boolean {
    return (this.#topics ?? this.#kvKeys ?? this.#kvPrefixes) === undefined;
  }

  /** The read depended on this topic. */
  topic(name: string): void {
    (this.#topics ??= new Set()).add(name);
  }

  /** The read depended on this key, present or not. */
  kvKey(key: string): void {
    (this.#kvKeys ??= new Set()).add(key);
  }

  /** The read depended on every key that starts with `prefix`. */
  kvPrefix(prefix: string): void {
    (this.#kvPrefixes ??= new Set()).add(prefix);
  }

  /** The read used this last index. */
  index(name: string): void {
    this.#indexes?.add(name);
  }

  /** The read depended on everything in `other`. */
  include(other: WatchSet): void {
    for (const name of other.topics) this.topic(name);
    for (const key of other.kvKeys) this.kvKey(key);
    for (const prefix of other.kvPrefixes) this.kvPrefix(prefix);
    for (const name of other.indexes) this.index(name);
  }
}

const nothing: ReadonlySet<string> = new Set();

/** Fires at every commit. */
export const anyChangeTopic = topicAt("cluster", "*");

type Fire = () => void;
interface ChangedKeys {
  keys(): Iterable<string>;
}

export class WatchRegistry {
  readonly #topics = new Map<string, Set<Fire>>();
  readonly #keys = new Map<string, Set<Fire>>();
  readonly #prefixes = new Map<string, Set<Fire>>();
  readonly #indexes = new Map<string, Set<Fire>>();
  /** Count of watched prefixes per length, so that a change checks only the lengths in use. */
  readonly #prefixLengths = new Map<number, number>();

  /** Watches that fire before all others. */
  #first: WatchRegistry | undefined;

  readonly #onReplaced = new Set<Fire>();
  /** Each registers what a growing set holds by now. */
  readonly #renewals = new Set<() => void>();

  /** Calls `listener` whenever a snapshot has replaced the whole state, until disposed. */
  onReplaced(listener: Fire): Disposable {
    const wrapper = (): void => listener();
    this.#onReplaced.add(wrapper);
    return { [Symbol.dispose]: () => void this.#onReplaced.delete(wrapper) };
  }

  /**
   * Like `watch`, for a retained copy: `fire` runs before any other watcher can reveal the commit, and also when a key
   * is amended.
   */
  watchFirst(set: WatchSet, fire: Fire): Disposable {
    return (this.#first ??= new WatchRegistry()).watch(set, fire);
  }

  /** Like `watchFirst`, for the set of a read in progress. Fires at each commit that touches it as it is then. */
  watchGrowing(set: WatchSet, fire: Fire): Disposable {
    let watching: Disposable | undefined;
    const renew = (): void => {
      watching?.[Symbol.dispose]();
      if (!set.isEmpty || set.indexes.size > 0) watching = this.watchFirst(set, fire);
    };
    this.#renewals.add(renew);
    return {
      [Symbol.dispose]: () => {
        this.#renewals.delete(renew);
        watching?.[Symbol.dispose]();
      },
    };
  }

  #renewGrowing(): void {
    if (this.#renewals.size > 0) for (const renew of this.#renewals) renew();
  }

  hasTopic(name: string): boolean {
    return this.#topics.has(name) || this.#first?.hasTopic(name) === true;
  }

  /** Calls `fire` once, at the next commit that touches the set. Disposing cancels the watch. */
  watch(set: WatchSet, fire: Fire): Disposable {
    const once = (): void => {
      handle[Symbol.dispose]();
      fire();
    };
    let isActive = true;
    const handle = {
      [Symbol.dispose]: (): void => {
        if (!isActive) return;
        isActive = false;
        this.#update(set, once, -1);
      },
    };
    this.#update(set, once, 1);
    return handle;
  }

  /** Adds or removes a watch. Most of a set's kinds are empty, and an iterator costs more than the test. */
  #update({ topics, indexes, kvKeys, kvPrefixes }: WatchSet, fire: Fire, by: 1 | -1): void {
    const change = by === 1 ? add : remove;
    if (topics.size > 0) for (const name of topics) change(this.#topics, name, fire);
    if (indexes.size > 0) for (const name of indexes) change(this.#indexes, name, fire);
    if (kvKeys.size > 0) for (const key of kvKeys) change(this.#keys, key, fire);
    if (kvPrefixes.size > 0) {
      for (const prefix of kvPrefixes) {
        if (change(this.#prefixes, prefix, fire)) this.#countLength(prefix.length, by);
      }
    }
  }

  /** Fires everything that depends on the topics, keys or last indexes. */
  fire(topics: ReadonlySet<string>, kvKeys: ChangedKeys, indexes: readonly string[] = []): void {
    this.#renewGrowing();
    if (this.#first !== undefined && this.#first.size + this.#first.#indexes.size > 0) {
      this.#first.fire(topics, kvKeys, indexes);
    }
    let due = collect(this.#topics.get(anyChangeTopic), undefined);
    if (this.#indexes.size > 0) for (const name of indexes) due = collect(this.#indexes.get(name), due);
    if (topics.size > 0) for (const name of topics) due = collect(this.#topics.get(name), due);
    if (this.#keys.size + this.#prefixes.size > 0) {
      for (const key of kvKeys.keys()) {
        due = collect(this.#keys.get(key), due);
        for (const length of this.#prefixLengths.keys()) {
          // The empty prefix is that of the default namespace.
          if (length === 0 ? !hasScopePrefix(key) : length <= key.length) {
            due = collect(this.#prefixes.get(key.slice(0, length)), due);
          }
        }
      }
    }
    if (due !== undefined) for (const fire of due) fire();
  }

  /** Like `fireFirst` and `fire` together, in O(watches) whatever the number of changes. */
  fireLarge(changed: ChangeLookup): void {
    this.#renewGrowing();
    if (this.#first !== undefined) this.#first.#fireMatching(changed, [changed.keys, changed.amendedKeys]);
    this.#fireMatching(changed, [changed.keys]);
  }

  #fireMatching({ topics, indexes }: ChangeLookup, keySets: readonly KeyLookup[]): void {
    const due = new Set<Fire>();
    for (const [name, set] of this.#topics) {
      if (name === anyChangeTopic || topics.has(name)) collect(set, due);
    }
    for (const [name, set] of this.#indexes) if (indexes.has(name)) collect(set, due);
    for (const keys of keySets) {
      for (const [key, set] of this.#keys) if (keys.has(key)) collect(set, due);
      for (const [prefix, set] of this.#prefixes) if (keys.hasPrefix(prefix)) collect(set, due);
    }
    for (const fire of due) fire();
  }

  /** Fires only the `watchFirst` watches of these keys. */
  fireFirst(kvKeys: ChangedKeys): void {
    this.#renewGrowing();
    this.#first?.fire(nothing, kvKeys);
  }

  /** Fires everything in the scopes whose ID starts with `id`. O(watches). */
  fireScope(id: string): void {
    this.#renewGrowing();
    this.#first?.fireScope(id);
    const due = new Set<Fire>();
    for (const map of [this.#topics, this.#keys, this.#prefixes, this.#indexes]) {
      for (const [name, set] of map) if (name.startsWith(id)) collect(set, due);
    }
    for (const fire of due) fire();
  }

  /** Fires everything: the whole state was replaced. */
  fireAll(): void {
    this.#renewGrowing();
    this.#first?.fireAll();
    const due = new Set<Fire>(this.#onReplaced);
    for (const map of [this.#topics, this.#keys, this.#prefixes]) {
      for (const set of map.values()) collect(set, due);
    }
    for (const fire of due) fire();
  }

  /** Watched topics, keys and prefixes, for tests and metrics. */
  get size(): number {
    return this.#topics.size + this.#keys.size + this.#prefixes.size + (this.#first?.size ?? 0);
  }

  #countLength(length: number, by: number): void {
    const count = (this.#prefixLengths.get(length) ?? 0) + by;
    if (count === 0) this.#prefixLengths.delete(length);
    else this.#prefixLengths.set(length, count);
  }
}

/** Returns true if the key is new. */
function add(map: Map<string, Set<Fire>>, key: string, fire: Fire): boolean {
  const set = map.get(key);
  if (set !== undefined) {
    set.add(fire);
    return false;
  }
  map.set(key, new Set([fire]));
  return true;
}

/** Returns true if the key's last watch was removed. */
function remove(map: Map<string, Set<Fire>>, key: string, fire: Fire): boolean {
  const set = map.get(key);
  if (set === undefined || !set.delete(fire) || set.size > 0) return false;
  map.delete(key);
  return true;
}

/** Creates `into` only if needed, since most commits fire nothing. */
function collect(from: Set<Fire> | undefined, into: Set<Fire> | undefined): Set<Fire> | undefined {
  if (from === undefined) return into;
  if (into === undefined) return new Set(from);
  for (const fire of from) into.add(fire);
  return into;
}
