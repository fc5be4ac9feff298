/**
 * A map for values that are removed soon after they are added, such as requests in flight.
 *
 * When a `Map` rehashes, its old table keeps its values and links to the new one, for open iterators. Once one table
 * has reached the old generation, each minor collection follows that chain and promotes the removed values too. This
 * map holds each value in a box and empties the box on removal, so only boxes are promoted.
 */

interface Box<V> {
  value: V | undefined;
}

export class InFlightMap<K, V extends object> {
  readonly #boxes = new Map<K, Box<V>>();

  get size(): number {
    return this.#boxes.size;
  }

  /** Returns a copy of the keys, in insertion order. */
  keys(): readonly K[] {
    return [...this.#boxes.keys()];
  }

  get(key: K): V | undefined {
    return this.#boxes.get(key)?.value;
  }

  set(key: K, value: V): void {
    const box = this.#boxes.get(key);
    if (box === undefined) this.#boxes.set(key, { value });
    else box.value = value;
  }

  /** Removes an entry and returns its value. */
  take(key: K): V | undefined {
    const box = this.#boxes.get(key);
    if (box === undefined) return undefined;
    const { value } = box;
    box.value = undefined;
    this.#boxes.delete(key);
    return value;
  }

  /** Removes the entries whose keys match, and returns their values in insertion order. */
  takeAll(matches: (key: K) => boolean = () => true): readonly V[] {
    return [...this.#boxes.keys()].filter(matches).flatMap((key) => {
      const value = this.take(key);
      return value === undefined ? [] : [value];
    });
  }
}
