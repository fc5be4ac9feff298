/** Filters, sorts and compares the keys of folders. */
import type { KvPair } from "../../../client/kv/kv.ts";
import { sameBytes } from "../bytes.ts";

/** Returns the children whose name contains every word of the filter, in ascending or descending order. */
export function arrangeChildren(
  paths: readonly string[],
  {
    prefix,
    filter,
    isDescending,
  }: { readonly prefix: string; readonly filter: string; readonly isDescending: boolean },
): readonly string[] {
  const words = filter.toLowerCase().split(/\s+/u);
  const found = paths.filter((path) =>
    words.every((word) => path.slice(prefix.length).toLowerCase().includes(word)),
  );
  return isDescending ? found.toReversed() : found;
}

/** A key that differs between two folders. A side is undefined if it lacks the key. */
export interface KeyDifference {
  /** Path below the folders. */
  readonly name: string;
  readonly left: KvPair | undefined;
  readonly right: KvPair | undefined;
}

interface Folder {
  readonly prefix: string;
  readonly pairs: readonly KvPair[];
}

/** Compares values and flags at any depth. */
export function compareFolders(
  one: Folder,
  other: Folder,
): { readonly differences: readonly KeyDifference[]; readonly equalCount: number } {
  const byName = ({ prefix, pairs }: Folder): ReadonlyMap<string, KvPair> =>
    new Map(pairs.map((pair) => [pair.Key.slice(prefix.length), pair]));
  const [lefts, rights] = [byName(one), byName(other)];
  const names = [...new Set([...lefts.keys(), ...rights.keys()])].toSorted();
  const differences = names
    .map((name) => ({ name, left: lefts.get(name), right: rights.get(name) }))
    .filter(
      ({ left, right }) =>
        left === undefined ||
        right === undefined ||
        left.Flags !== right.Flags ||
        !sameBytes(left.Value, right.Value),
    );
  return { differences, equalCount: names.length - differences.length };
}

const contextLength = 60;

/** Returns the first line that contains one of the words, cut around the hit. Line numbers start at 1. */
export function matchingLine(
  value: string,
  words: readonly string[],
): { readonly number: number; readonly text: string } | undefined {
  for (const [at, line] of value.split("\n").entries()) {
    const lower = line.toLowerCase();
    const hit = words.map((word) => lower.indexOf(word.toLowerCase())).find((index) => index !== -1);
    if (hit === undefined) continue;
    const from = Math.max(0, hit - contextLength);
    return { number: at + 1, text: (from > 0 ? "…" : "") + line.slice(from, hit + 3 * contextLength).trim() };
  }
  return undefined;
}
