/**
 * The states of a queue's item, and its values in the KV table's indexes.
 *
 *     push ─▶ ready ──claim──▶ claimed ──ack──▶ deleted
 *       │      ▲ ▲               │ release, or the session ends
 *       ▼  wake│ └───────────────┤ without a delay, uncounted, or stalled
 *      delayed─┘◀────────────────┤ with a delay or a backoff
 *      ready ◀──retry── dead ◀───┘ after the last attempt, or one stall too many
 *
 * Only `State`, `DueAt` and `Stalls` of an item decide the effect of a command. Older servers drop its other fields.
 */
import { parentOfSequenceKey } from "../../domain/sequence-keys.ts";
import type { DirEntry } from "../../wire/kv/structs.ts";
import { escapeKey } from "../store/escape-key.ts";
import { keySeparator } from "../store/table.ts";

export const itemStates = ["ready", "claimed", "delayed", "dead"] as const;
export type ItemState = (typeof itemStates)[number];

/** Fits every safe integer, so that string order equals time order. */
const timeDigits = 16;

/** Requires a sequence key. A plain lock on a delayed item or a dead letter leaves its state as it is. */
export function stateOf({ Item, Session }: DirEntry): ItemState {
  if (Item !== undefined && Item.State !== "") return Item.State;
  return Session === "" ? "ready" : "claimed";
}

/** Returns the value of the index `byQueue` for the items of one queue in one state. */
export function queueGroup(state: ItemState, prefix: string): string {
  return `${state}/${escapeKey(prefix)}`;
}

export function queueGroupOf(entry: DirEntry): string | undefined {
  const prefix = parentOfSequenceKey(entry.Key);
  return prefix === undefined ? undefined : queueGroup(stateOf(entry), prefix);
}

/** Returns the value of the index `withheld`: delayed items by their due time, and then all dead letters. */
export function withheldGroupOf({ Item }: DirEntry): string | undefined {
  if (Item === undefined || Item.State === "") return undefined;
  return Item.State === "delayed" ? String(Item.DueAt).padStart(timeDigits, "0") : "dead";
}

/** Returns the value of the index `byAge`: the ready and claimed items of each queue, longest waiting first. */
export function ageGroupOf({ Key, Item }: DirEntry): string | undefined {
  if (Item === undefined || Item.State !== "" || Item.Since === 0) return undefined;
  const prefix = parentOfSequenceKey(Key);
  if (prefix === undefined) return undefined;
  return escapeKey(prefix) + keySeparator + String(Item.Since).padStart(timeDigits, "0");
}
