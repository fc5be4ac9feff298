export function groupBy<T>(rows: readonly T[], keyOf: (row: T) => string): ReadonlyMap<string, readonly T[]> {
  const groups = new Map(rows.map((row) => [keyOf(row), [] as T[]]));
  for (const row of rows) groups.get(keyOf(row))?.push(row);
  return groups;
}
