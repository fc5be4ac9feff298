/**
 * A sorted map of numbers that finds the maximum value under a key prefix without a scan.
 *
 * A persistent AVL tree whose nodes store their subtree's maximum. Clones share nodes, and a write copies one path. The
 * library behind `OrderedMap` has no such aggregates.
 */
import type { SlicedWork } from "../async/sliced-work.ts";
interface Branch {
  readonly key: string;
  readonly value: number;
  readonly left: Tree;
  readonly right: Tree;
  readonly height: number;
  /** Maximum value in this subtree. */
  readonly peak: number;
}
type Tree = Branch | undefined;
type Entry = Pick<Branch, "key" | "value">;

export class PeakMap {
  #root: Tree;

  constructor(like?: PeakMap) {
    if (like !== undefined) this.#root = like.#root;
  }

  /** O(n). Storing a count in every node would use a fifth more memory. */
  get size(): number {
    let size = 0;
    for (const _ of this.entries()) size += 1;
    return size;
  }

  /** O(log n). */
  set(key: string, value: number): void {
    this.#root = withEntry(this.#root, { key, value });
  }

  /** The highest value of the keys that start with `prefix`; 0 if there are none. O(log n). */
  peak(prefix: string): number {
    return peakBelow(this.#root, prefix);
  }

  /** The entry with the greatest key up to and including `key`. O(log n). */
  atOrBefore(key: string): readonly [string, number] | undefined {
    let found: Tree;
    for (let at = this.#root; at !== undefined; at = at.key <= key ? at.right : at.left) {
      if (at.key <= key) found = at;
    }
    return found && [found.key, found.value];
  }

  /** Removes all entries with values up to `limit`. O(n) in the worst case. Do not change the map meanwhile. */
  *dropThrough(limit: number): SlicedWork<void> {
    this.#root = yield* slicedAbove(this.#root, limit);
  }

  clear(): void {
    this.#root = undefined;
  }

  /** All entries in key order. */
  *entries(): IterableIterator<readonly [string, number]> {
    const waiting: Branch[] = [];
    let at = this.#root;
    while (at !== undefined || waiting.length > 0) {
      for (; at !== undefined; at = at.left) waiting.push(at);
      const next = waiting.pop() as Branch;
      yield [next.key, next.value];
      at = next.right;
    }
  }

  /** An independent copy. O(1). */
  clone(): PeakMap {
    return new PeakMap(this);
  }
}

function heightOf(tree: Tree): number {
  return tree === undefined ? 0 : tree.height;
}

function peakOf(tree: Tree): number {
  return tree === undefined ? 0 : tree.peak;
}

function branch(left: Tree, { key, value }: Entry, right: Tree): Branch {
  const height = Math.max(heightOf(left), heightOf(right)) + 1;
  return { key, value, left, right, height, peak: Math.max(value, peakOf(left), peakOf(right)) };
}

/** Builds a balanced node from two subtrees whose heights differ by at most three. */
function rebalance(left: Tree, entry: Entry, right: Tree): Branch {
  const lean = heightOf(left) - heightOf(right);
  if (lean > 1 && left !== undefined) {
    const { left: outer, right: inner } = left;
    if (heightOf(outer) >= heightOf(inner) || inner === undefined) {
      return branch(outer, left, branch(inner, entry, right));
    }
    return branch(branch(outer, left, inner.left), inner, branch(inner.right, entry, right));
  }
  if (lean < -1 && right !== undefined) {
    const { left: inner, right: outer } = right;
    if (heightOf(outer) >= heightOf(inner) || inner === undefined) {
      return branch(branch(left, entry, inner), right, outer);
    }
    return branch(branch(left, entry, inner.left), inner, branch(inner.right, right, outer));
  }
  return branch(left, entry, right);
}

function withEntry(tree: Tree, entry: Entry): Branch {
  if (tree === undefined) return branch(undefined, entry, undefined);
  if (entry.key === tree.key) return branch(tree.left, entry, tree.right);
  return entry.key < tree.key
    ? rebalance(withEntry(tree.left, entry), tree, tree.right)
    : rebalance(tree.left, tree, withEntry(tree.right, entry));
}

/** Joins two subtrees of any heights with an entry between them. */
function joined(left: Tree, entry: Entry, right: Tree): Branch {
  if (left !== undefined && left.height > heightOf(right) + 1) {
    return rebalance(left.left, left, joined(left.right, entry, right));
  }
  if (right !== undefined && right.height > heightOf(left) + 1) {
    return rebalance(joined(left, entry, right.left), right, right.right);
  }
  return branch(left, entry, right);
}

/** Concatenates two subtrees. */
function merged(left: Tree, right: Tree): Tree {
  if (left === undefined || right === undefined) return left ?? right;
  let first = right;
  while (first.left !== undefined) first = first.left;
  return joined(left, first, withoutFirst(right));
}

function withoutFirst(tree: Branch): Tree {
  return tree.left === undefined ? tree.right : rebalance(withoutFirst(tree.left), tree, tree.right);
}

function above(tree: Tree, limit: number): Tree {
  if (tree === undefined || tree.peak <= limit) return undefined;
  return rejoined(tree, limit, { left: above(tree.left, limit), right: above(tree.right, limit) });
}

/** A subtree of this height has at most 127 entries. */
const stepHeightMax = 7;

function* slicedAbove(tree: Tree, limit: number): SlicedWork<Tree> {
  if (tree === undefined || tree.peak <= limit || tree.height <= stepHeightMax) return above(tree, limit);
  const left = yield* slicedAbove(tree.left, limit);
  yield;
  return rejoined(tree, limit, { left, right: yield* slicedAbove(tree.right, limit) });
}

/** Joins what is left of a branch's sides, with the branch itself if it is above `limit`. */
function rejoined(tree: Branch, limit: number, { left, right }: Pick<Branch, "left" | "right">): Tree {
  if (tree.value <= limit) return merged(left, right);
  return left === tree.left && right === tree.right ? tree : joined(left, tree, right);
}

function peakBelow(tree: Tree, prefix: string): number {
  let at = tree;
  while (at !== undefined && !at.key.startsWith(prefix)) at = at.key < prefix ? at.right : at.left;
  if (at === undefined) return 0;
  let peak = at.value;
  // Keys with the prefix are contiguous, so follow their left and right boundaries.
  for (let side = at.left; side !== undefined;) {
    const isSelected = side.key.startsWith(prefix);
    if (isSelected) peak = Math.max(peak, side.value, peakOf(side.right));
    side = isSelected ? side.left : side.right;
  }
  for (let side = at.right; side !== undefined;) {
    const isSelected = side.key.startsWith(prefix);
    if (isSelected) peak = Math.max(peak, side.value, peakOf(side.left));
    side = isSelected ? side.right : side.left;
  }
  return peak;
}
