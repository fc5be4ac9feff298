/** Ends the delays of items, and retries and deletes dead letters. */
import { commandBytesMax, itemsPerCommandMax } from "../../domain/queues.ts";
import { assert } from "../../lib/assert.ts";
import { QueueReply, type QueueRequest } from "../../wire/queues/structs.ts";
import { QueueItem, type DirEntry } from "../../wire/kv/structs.ts";
import { kvDelete, kvSetItem } from "../kv/kv.ts";
import { kvs } from "../kv/tables.ts";
import type { Scope } from "../store/scope.ts";
import { commandTimeMs } from "./attempts.ts";
import { queueGroup } from "./item-state.ts";

/** Returns the time at which the first delay ends; `undefined` if no item is delayed. */
export function nextDueMs(scope: Scope): number | undefined {
  const item = kvs.scanIndex(scope, "withheld").first()?.Item;
  return item?.State === "delayed" ? item.DueAt : undefined;
}

/** Counts the delayed items and dead letters of all queues. O(1). */
function withheldCount(scope: Scope): number {
  return kvs.scanIndex(scope, "withheld").size;
}

interface Batch {
  readonly entries: readonly DirEntry[];
  /** It has reached a limit, so more items may follow. */
  readonly isFull: boolean;
}

function takeBatch(all: Iterable<DirEntry>): Batch {
  const entries: DirEntry[] = [];
  let [keyBytes, valueBytes] = [0, 0];
  for (const entry of all) {
    keyBytes += entry.Key.length;
    valueBytes += entry.Value?.length ?? 0;
    const isLarge = keyBytes >= commandBytesMax.keys || valueBytes >= commandBytesMax.values;
    if (entries.push(entry) >= itemsPerCommandMax || isLarge) return { entries, isFull: true };
  }
  return { entries, isFull: false };
}

function* dueItems(scope: Scope, timeMs: number): Iterable<DirEntry> {
  for (const entry of kvs.scanIndex(scope, "withheld").values()) {
    if (entry.Item?.State !== "delayed" || entry.Item.DueAt > timeMs) return;
    yield entry;
  }
}

/** Makes a batch of the items ready whose delay has ended at `timeMs`. Returns their number. */
export function wakeItems(scope: Scope, index: number, timeMs: number): number {
  const { entries: due } = takeBatch(dueItems(scope, timeMs));
  const countBefore = withheldCount(scope);
  for (const entry of due) {
    kvSetItem(scope, index, { ...entry, Item: { ...(entry.Item ?? QueueItem.zero), State: "", DueAt: 0 } });
  }
  assert(withheldCount(scope) === countBefore - due.length, "each woken item ends its delay (WQ7)");
  return due.length;
}

/** Yields the dead letters of a queue whose keys follow `after`, as they are at the first step. */
export function deadLetters(scope: Scope, prefix: string, after: string): Iterable<DirEntry> {
  return kvs.listAfter(scope, ["byQueue", queueGroup("dead", prefix)], after);
}

/** Retries or deletes one dead letter, or a batch of those of a queue. */
export function resolveDeadLetters(scope: Scope, index: number, request: QueueRequest): QueueReply {
  const { entries: letters, isFull } = selectDeadLetters(scope, request);
  const countBefore = withheldCount(scope);
  for (const letter of letters) {
    assert(letter.Item?.State === "dead", "only a dead letter is retried or discarded");
    const Item = { ...letter.Item, State: "", Since: commandTimeMs(scope), Stalls: 0 } as const;
    if (request.Op === "retry") kvSetItem(scope, index, { ...letter, LockIndex: 0, Item });
    else kvDelete(scope, index, letter.Key);
  }
  assert(withheldCount(scope) === countBefore - letters.length, "a resolved item is no dead letter (WQ7)");
  const last = isFull ? letters.at(-1) : undefined;
  assert(last === undefined || last.Key > request.After, "the next batch begins at a later key (WQ8)");
  return QueueReply.make({ Count: letters.length, ...(last && { Next: last.Key }) });
}

function selectDeadLetters(scope: Scope, { Key, IsPrefix, After }: QueueRequest): Batch {
  if (IsPrefix) return takeBatch(deadLetters(scope, Key, After));
  const entry = kvs.get(scope, Key);
  return { entries: entry?.Item?.State === "dead" ? [entry] : [], isFull: false };
}
