/** Searches a list from the place of the last hit, so that resolving one hit after another takes linear time in all. */
export class RotatingSearch<Item> {
  readonly items: readonly Item[];
  #start = 0;

  constructor(items: readonly Item[]) {
    this.items = items;
  }

  /** Returns the first result of `test` other than `undefined`. */
  find<Result>(test: (item: Item) => Result | undefined): Result | undefined {
    const { length } = this.items;
    for (let count = 0; count < length; count += 1) {
      const at = (this.#start + count) % length;
      const result = test(this.items[at] as Item);
      if (result === undefined) continue;
      this.#start = at;
      return result;
    }
    return undefined;
  }
}
