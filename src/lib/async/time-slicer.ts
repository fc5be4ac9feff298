import type { Clock } from "../clock.ts";

/** Rows that take about a millisecond to check or filter. */
export const chunkRows = 512;

/** Calls `map` for each chunk of a list. Those of a long list are steps of the slicer. */
export async function mapChunks<T, U>(
  clock: Clock,
  rows: readonly T[],
  map: (chunk: readonly T[]) => U,
): Promise<U[]> {
  if (rows.length <= chunkRows) return [map(rows)];
  const slicer = clock.slicer;
  const results: U[] = [];
  for (let at = 0; at < rows.length; at += chunkRows) {
    await slicer.checkpoint("queries");
    results.push(map(rows.slice(at, at + chunkRows)));
  }
  return results;
}
