/**
 * A sorted map with O(1) clones. The state store's tables are built on it.
 *
 * Wraps `sorted-btree` (copy-on-write nodes), so that the B-tree can be replaced. Keys compare by UTF-16 units, which
 * is byte order for byte strings and ASCII.
 */
import { stepsPerYield, type SlicedWork } from "../async/sliced-work.ts";
import { bulkLoad, countBelow, SortedTree } from "./sorted-tree.ts";

/** Tests for equality second, which is cheaper than another ordering comparison. */
const byUnits = (a: string, b: string): number => (a < b ? -1 : a === b ? 0 : 1);

/** A walk copies this many values rather than clone the map, which makes its next write copy a path of the tree. */
const copiedMax = 32;

export type ReadonlyOrderedMap<V> = Omit<OrderedMap<V>, "set" | "load" | "delete" | "deleteRange">;

export class OrderedMap<V> {
  #tree: SortedTree<string, V>;
  /** True if a clone may have the same tree. */
  #isShared = false;
  /** The last write, which saves a search for those who read it back. A deletion has no value. */
  #writtenKey: string | undefined;
  #writtenValue: V | undefined;

  constructor(tree: SortedTree<string, V> = new SortedTree<string, V>(undefined, byUnits)) {
    this.#tree = tree;
  }

  get size(): number {
    return this.#tree.size;
  }

  get(key: string): V | undefined {
    return key === this.#writtenKey ? this.#writtenValue : this.#tree.get(key);
  }

  has(key: string): boolean {
    return this.#tree.has(key);
  }

  set(key: string, value: V): void {
    this.#ownTree().set(key, value);
    this.#noteWrite(key, value);
  }

  /**
   * Fills an empty map with ascending keys, about three times faster than `set`. Otherwise it changes nothing and
   * returns false. Do not change the map meanwhile.
   */
  *load(keys: readonly string[], values: readonly V[]): SlicedWork<boolean> {
    if (this.#tree.size > 0 || !(yield* isAscending(keys))) return false;
    const tree = new SortedTree<string, V>(undefined, byUnits);
    yield* bulkLoad(tree, keys, values);
    this.#tree = tree;
    this.#noteWrite(undefined, undefined);
    return true;
  }

  /** Returns true if the key existed. */
  delete(key: string): boolean {
    this.#noteWrite(key, undefined);
    return this.#ownTree().delete(key);
  }

  /** Deletes the keys from `first` through `last` in one descent, and returns their number. */
  deleteRange(first: string, last: string): number {
    const count = this.#ownTree().deleteRange(first, last, true);
    if (count > 0) this.#noteWrite(first, undefined);
    return count;
  }

  /** Entries whose key starts with `prefix`, in order. Do not change the map while iterating. */
  *withPrefix(prefix: string): IterableIterator<readonly [string, V]> {
    for (const entry of this.#tree.entries(prefix)) {
      if (!entry[0].startsWith(prefix)) return;
      yield entry;
    }
  }

  /** Returns the values whose key starts with `prefix`, in order. About three times faster than `withPrefix`. */
  valuesWithPrefix(prefix: string): V[] {
    const values: V[] = [];
    if (this.#tree.size === 0) return values;
    const end = afterPrefix(prefix);
    if (end === undefined) {
      // All later keys have the prefix. Unlike `forRange`, the iterator compares no keys on its way.
      for (const entry of this.#tree.entries(prefix, [])) values.push(entry[1]);
      return values;
    }
    this.#tree.forRange(prefix, end, false, (_, value) => void values.push(value));
    return values;
  }

  /**
   * Visits the values whose key starts with `prefix`, in order from `cursor`, until `visit` returns false. About three
   * times faster than `withPrefix`. Do not change the map meanwhile.
   */
  scanPrefix(prefix: string, cursor: string, visit: (value: V) => boolean): void {
    const end = afterPrefix(prefix);
    const last = end ?? this.#tree.maxKey();
    if (last === undefined) return;
    const isWithin = end !== undefined && cursor >= prefix;
    this.#tree.forRange(cursor, last, end === undefined, (key, value) =>
      (isWithin || key.startsWith(prefix)) && visit(value) ? undefined : { break: true },
    );
  }

  /** Counts the keys that start with `prefix`. O(log n). */
  countWithPrefix(prefix: string): number {
    const end = afterPrefix(prefix);
    return (end === undefined ? this.size : countBelow(this.#tree, end)) - countBelow(this.#tree, prefix);
  }

  /** Returns the present values whose key starts with `prefix`, in order. O(log n). The map may change meanwhile. */
  walk(prefix: string): Iterable<V> {
    const few: V[] = [];
    this.scanPrefix(prefix, prefix, (value) => few.push(value) <= copiedMax);
    return few.length <= copiedMax ? few : this.clone().#valuesOf(prefix);
  }

  *#valuesOf(prefix: string): Iterable<V> {
    // Counts instead of testing each key, whose text is seldom in the processor's cache.
    let left = this.countWithPrefix(prefix);
    for (const entry of this.#tree.entries(prefix, [])) {
      if (left === 0) return;
      left -= 1;
      yield entry[1];
    }
  }

  /** Returns the value of the least key, without comparing keys. */
  first(): V | undefined {
    return this.#tree.nextHigherPair(undefined)?.[1];
  }

  /** Returns the value of the first key that is not less than `key`. O(log n). */
  firstFrom(key: string): V | undefined {
    return this.firstEntryFrom(key)?.[1];
  }

  firstEntryFrom(key: string): readonly [string, V] | undefined {
    return this.#tree.getPairOrNextHigher(key);
  }

  /** Returns the value of the last key that is less than `key`. O(log n). */
  lastBefore(key: string): V | undefined {
    return this.#tree.nextLowerPair(key)?.[1];
  }

  /** Returns the keys before and after `key`, as far as they exist. O(log n). */
  neighbors(key: string): readonly string[] {
    return [this.#tree.nextLowerKey(key), this.#tree.nextHigherKey(key)].filter((one) => one !== undefined);
  }

  /** All entries in order. Do not change the map while iterating. */
  entries(): IterableIterator<readonly [string, V]> {
    return this.#tree.entries();
  }

  /** Iterates from the first key that is not less than `key`. */
  entriesFrom(key: string): IterableIterator<readonly [string, V]> {
    return this.#tree.entries(key);
  }

  values(): IterableIterator<V> {
    return this.#tree.values();
  }

  /** An independent copy; shares nodes until one side writes. O(1). */
  clone(): OrderedMap<V> {
    const copy = new OrderedMap(this.#tree);
    copy.#isShared = true;
    this.#isShared = true;
    return copy;
  }

  #noteWrite(key: string | undefined, value: V | undefined): void {
    this.#writtenKey = key;
    this.#writtenValue = value;
  }

  /** Clones the tree at the first write, because a snapshot clones every table, and few are written meanwhile. */
  #ownTree(): SortedTree<string, V> {
    if (this.#isShared) {
      this.#tree = this.#tree.clone();
      this.#isShared = false;
    }
    return this.#tree;
  }
}

export function* isAscending(keys: readonly string[]): SlicedWork<boolean> {
  for (let at = 1; at < keys.length; at += 1) {
    if ((keys[at - 1] as string) >= (keys[at] as string)) return false;
    if (at % stepsPerYield === 0) yield;
  }
  return true;
}

/** Returns the smallest string greater than all strings with `prefix`, or `undefined` if there is none. */
export function afterPrefix(prefix: string): string | undefined {
  let length = prefix.length;
  while (length > 0 && prefix.charCodeAt(length - 1) === 0xffff) length -= 1;
  if (length === 0) return undefined;
  return prefix.slice(0, length - 1) + String.fromCharCode(prefix.charCodeAt(length - 1) + 1);
}
