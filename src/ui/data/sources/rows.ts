/** Applies stream changes to sorted lists. */
import type { Change } from "../../../client/watch/follow.ts";
import type { Reader } from "../../../client/json/reader.ts";

/** Identifies the rows of a list. A row and its changes have the same sort key. */
export interface Rows<Row> {
  readonly to: Reader<Row>;
  cursorOf(row: Row): string;
  cursorOfChange(change: Change): string;
}

/**
 * Builds the `apply` function for a list sorted as the agent sorts it. Applies any number of changes in one merge pass.
 */
export function applyTo<Row>({ to, cursorOf, cursorOfChange }: Rows<Row>) {
  return (rows: readonly Row[], changes: readonly Change[]): readonly Row[] => {
    const changed = new Map(changes.map((change) => [cursorOfChange(change), change]));
    const known = new Set<string>();
    for (const row of rows) {
      const cursor = cursorOf(row);
      if (changed.has(cursor)) known.add(cursor);
    }
    const added = [...changed]
      .filter(([cursor, { op }]) => op === "put" && !known.has(cursor))
      .toSorted(([a], [b]) => (a < b ? -1 : 1));
    const result: Row[] = [];
    let next = 0;
    for (const row of rows) {
      const cursor = cursorOf(row);
      for (; (added[next]?.[0] ?? cursor) < cursor; next += 1) result.push(to(added[next]?.[1].row));
      const change = changed.get(cursor);
      if (change === undefined) result.push(row);
      else if (change.op === "put") result.push(to(change.row));
    }
    for (const [, { row }] of added.slice(next)) result.push(to(row));
    return result;
  };
}
