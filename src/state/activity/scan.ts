/** Walks history logs from their newest entry, in small steps. */
import { stepsPerYield, type SlicedItems, type SlicedWork } from "../../lib/async/sliced-work.ts";
import type { HistoryLog } from "../store/history-log.ts";

interface Indexed {
  readonly Index: number;
}

export interface LogScan<Entry, Item> {
  /** The scan ends with the first entry of this time or later. Entries after that one may be older. */
  readonly sinceMs?: number;
  readonly fromIndex?: number | undefined;
  readonly timeOf: (entry: Entry) => number;
  /** Returns `undefined` to skip the entry. */
  readonly select: (entry: Entry) => Item | undefined;
}

/** The log must not change meanwhile. */
export function* scanLog<Entry extends Indexed, Item>(
  log: HistoryLog<Entry>,
  { sinceMs = 0, fromIndex = 0, timeOf, select }: LogScan<Entry, Item>,
): SlicedItems<Item> {
  let start = 0;
  // Times may go back when the leader changes, so no binary search.
  for (; start < log.length && timeOf(log.at(start)) < sinceMs; start += 1) {
    if (start % stepsPerYield === 0) yield;
  }
  for (let at = log.length - 1; at >= start && log.at(at).Index >= fromIndex; at -= 1) {
    const item = select(log.at(at));
    if (item !== undefined) yield item;
    if (at % stepsPerYield === 0) yield;
  }
}

/** Merges sources whose indexes descend. Within an index, an earlier source comes first. */
export function* mergeNewestFirst<Item extends Indexed>(
  sources: readonly SlicedItems<Item>[],
): SlicedItems<Item> {
  const heads: (Item | undefined)[] = [];
  for (const source of sources) heads.push(yield* nextItem(source));
  for (;;) {
    let newest = 0;
    for (let at = 1; at < heads.length; at += 1) {
      if ((heads[at]?.Index ?? -1) > (heads[newest]?.Index ?? -1)) newest = at;
    }
    const source = sources[newest];
    if (source === undefined || heads[newest] === undefined) return;
    yield heads[newest];
    heads[newest] = yield* nextItem(source);
  }
}

function* nextItem<Item>(source: SlicedItems<Item>): SlicedWork<Item | undefined> {
  for (let step = source.next(); step.done !== true; step = source.next()) {
    if (step.value !== undefined) return step.value;
    yield;
  }
  return undefined;
}
