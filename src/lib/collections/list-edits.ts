/** Computes and applies the difference between two versions of a list of immutable rows, in linear time. */
import { stepsPerYield, type SlicedWork } from "../async/sliced-work.ts";
import { isSameValue } from "./same-value.ts";

/** Replaces `removedCount` rows at the position `at` of the old list by the next `addedCount` added rows. */
export interface Splice {
  readonly at: number;
  readonly removedCount: number;
  readonly addedCount: number;
}

export interface ListEdits<T> {
  /** In ascending order, without overlaps. */
  readonly splices: readonly Splice[];
  readonly added: readonly T[];
}

/** Names a row across its changes. Duplicate keys and a changed order make the edits longer, but never wrong. */
export type KeyOf<T> = (row: T) => string;

/** A row counts as kept only if it is the same object, or has the same content. */
export function* diffLists<T>(
  before: readonly T[],
  after: readonly T[],
  keyOf: KeyOf<T>,
): SlicedWork<ListEdits<T>> {
  const splices: Splice[] = [];
  const added: T[] = [];
  let at = 0;
  const edit = (removedCount: number, addedCount: number): void => {
    const last = splices.at(-1);
    const joined = last !== undefined && last.at + last.removedCount === at ? splices.pop() : undefined;
    splices.push({
      at: joined?.at ?? at,
      removedCount: (joined?.removedCount ?? 0) + removedCount,
      addedCount: (joined?.addedCount ?? 0) + addedCount,
    });
    at += removedCount;
  };

  let positions: ReadonlyMap<string, number> | undefined;
  for (let next = 0, steps = 1; next < after.length; steps += 1) {
    if (steps % stepsPerYield === 0) yield;
    const row = after[next] as T;
    if (isSameValue(before[at], row)) {
      const end = endOfIdentical(before, after, { from: at + 1, shift: next - at });
      next += end - at;
      at = end;
      continue;
    }

    const key = keyOf(row);
    const isInPlace = at < before.length && keyOf(before[at] as T) === key;
    const found = isInPlace ? at : ((positions ??= yield* positionsOf(before, at, keyOf)).get(key) ?? -1);
    if (found > at) edit(found - at, 0);
    else {
      edit(Number(isInPlace), 1);
      added.push(row);
      next += 1;
    }
  }

  if (at < before.length) edit(before.length - at, 0);
  return { splices, added };
}

/** Returns the first position from `from` at which `after`, shifted, does not have the same object. */
function endOfIdentical<T>(
  before: readonly T[],
  after: readonly T[],
  { from, shift }: { readonly from: number; readonly shift: number },
): number {
  const end = Math.min(before.length, after.length - shift);
  let at = from;
  while (at < end && before[at] === after[at + shift]) at += 1;
  return at;
}

function* positionsOf<T>(rows: readonly T[], from: number, keyOf: KeyOf<T>): SlicedWork<Map<string, number>> {
  const positions = new Map<string, number>();
  for (let at = rows.length - 1; at >= from; at -= 1) {
    if (positions.set(keyOf(rows[at] as T), at).size % stepsPerYield === 0) yield;
  }
  return positions;
}

/** Returns the new list: `before` itself without edits, and `undefined` if they do not fit it. */
export function applyEdits<T>(
  before: readonly T[],
  { splices, added }: ListEdits<T>,
): readonly T[] | undefined {
  if (splices.length === 0) return added.length === 0 ? before : undefined;
  const after = before.slice(0, splices[0]?.at);
  let from = after.length;
  let next = 0;
  for (const { at, removedCount, addedCount } of splices) {
    if (at < from || at + removedCount > before.length || next + addedCount > added.length) return undefined;
    while (from < at) after.push(before[from++] as T);
    for (const end = next + addedCount; next < end; next += 1) after.push(added[next] as T);
    from += removedCount;
  }
  return next === added.length ? after.concat(before.slice(from)) : undefined;
}

/** Returns the rows that the edits remove or replace. */
export function removedRows<T>(before: readonly T[], { splices }: ListEdits<T>): readonly T[] {
  return splices.flatMap(({ at, removedCount }) => before.slice(at, at + removedCount));
}
