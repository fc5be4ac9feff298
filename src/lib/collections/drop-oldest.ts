/** Deletes the entries that were inserted first, until at most `sizeMax` remain. */
export function dropOldest<Key>(map: Map<Key, unknown>, sizeMax: number): void {
  for (const key of map.keys()) {
    if (map.size <= sizeMax) return;
    map.delete(key);
  }
}
