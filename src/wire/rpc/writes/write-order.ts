/** One caller's waiting writes, by the rows that they write. Namespaces are not told apart, which only adds order. */
import type { WriteTarget } from "../method.ts";

export class WriteOrder {
  /** A write has found the servers unavailable, so none waits for another's reply. */
  isSuspended = false;
  /** The last write to each target. It ends after the ones before it. */
  readonly #last: Readonly<Record<WriteTarget["extent"], Map<string, Promise<void>>>> = {
    key: new Map(),
    tree: new Map(),
    node: new Map(),
  };
  readonly #onEmpty: () => void;
  readonly #ends = new Set<Promise<void>>();

  constructor(onEmpty: () => void) {
    this.#onEmpty = onEmpty;
  }

  /** Returns the ends of the writes that overlap the targets. They never reject. */
  findEarlier(targets: readonly WriteTarget[]): Promise<void>[] {
    const found = new Set<Promise<void>>();
    for (const { extent, name } of targets) {
      const same = this.#last[extent].get(name);
      if (same !== undefined) found.add(same);
      if (extent === "node") continue;
      for (const [prefix, end] of this.#last.tree)
        if (name.startsWith(prefix) || (extent === "tree" && prefix.startsWith(name))) found.add(end);
      if (extent === "tree")
        for (const [key, end] of this.#last.key) if (key.startsWith(name)) found.add(end);
    }
    return [...found];
  }

  /** Returns an idempotent function that lets the later writes go. Call it only after the earlier ones have ended. */
  append(targets: readonly Pick<WriteTarget, "extent" | "name">[]): () => void {
    const { promise, resolve } = Promise.withResolvers<void>();
    for (const { extent, name } of targets) this.#last[extent].set(name, promise);
    this.#ends.add(promise);
    return () => {
      if (!this.#ends.delete(promise)) return;
      for (const { extent, name } of targets)
        if (this.#last[extent].get(name) === promise) this.#last[extent].delete(name);
      if (this.#ends.size === 0) this.#onEmpty();
      resolve();
    };
  }
}
