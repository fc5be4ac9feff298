/** Converts the state of a queue item between its stored form and that of the HTTP API. */
import { isRestoreVerb } from "../../domain/kv-verbs.ts";
import { DecodeError } from "../../lib/errors.ts";
import { QueueItem, type DirEntry } from "../../wire/kv/structs.ts";
import { itemCopyOf, type EntryWithItem, type ItemCopy } from "../../wire/queues/item-copy.ts";

export function withItemCopy(entry: DirEntry, hasCounterMarks: boolean): EntryWithItem {
  return { ...entry, Item: itemCopyOf(entry), IsCounter: hasCounterMarks ? entry.IsCounter === true : null };
}

/** Adds the `Item` of a transaction's operation to its entry. The leader validates it. Throws `DecodeError`. */
export function withRestoredItem(entry: DirEntry, verb: string, copy: ItemCopy | null): DirEntry {
  if (isRestoreVerb(verb) !== (copy !== null)) {
    throw new DecodeError('the verbs "restore" and "restore-cas" need an Item, and no other takes one');
  }
  if (copy === null) return entry;
  const { State, Attempts, ...rest } = copy;
  if (State !== "delayed" && State !== "dead") {
    throw new DecodeError('Item.State must be "delayed" or "dead"');
  }
  return { ...entry, LockIndex: Attempts, Item: QueueItem.make({ ...rest, State }) };
}
