import { getOrCreate } from "./get-or-create.ts";

/** Replaces a repeated `filter`. Groups keep the order of the items. */
export function groupBy<T, K>(items: Iterable<T>, keyOf: (item: T) => K): ReadonlyMap<K, readonly T[]> {
  const groups = new Map<K, T[]>();
  for (const item of items) getOrCreate(groups, keyOf(item), () => []).push(item);
  return groups;
}

/** Replaces a repeated `find`. The first item of a name wins. */
export function indexByName<T extends { readonly Name: string }>(
  items: readonly T[] | null | undefined,
): ReadonlyMap<string, T> {
  return new Map(items?.toReversed().map((item) => [item.Name, item]));
}
