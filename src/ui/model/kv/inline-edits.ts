/** Unsaved edits in a folder's table, and their reconciliation with the current entries. */
import type { KvChange } from "../../../client/kv/changes.ts";
import type { KvPair } from "../../../client/kv/kv.ts";
import type { DraftOrigin, DraftStorage } from "./stored-draft.ts";
import { formOf, inlineBytesMax, type TextForm } from "./value.ts";

export interface InlineEdit extends DraftOrigin {
  /** Text when editing began. Comparing it instead of the index ignores writes that leave the value unchanged. */
  readonly base: string;
  readonly text: string;
}

/** Edits by key. */
export type InlineEdits = ReadonlyMap<string, InlineEdit>;

/** Reason why a value needs the full editor. A transaction would remove a TTL, and a lock's holder owns its value. */
export type InlineObstacle = "large" | "binary" | "locked" | "expiring";

/** Returns the value as editable text, or the reason why the table cannot edit it. */
export function inlineFormOf(pair: KvPair): TextForm | InlineObstacle {
  if (pair.Value.length > inlineBytesMax) return "large";
  const form = formOf(pair.Value);
  if (form.kind === "bytes") return "binary";
  if (pair.Session !== "") return "locked";
  return pair.ExpiresAt === undefined ? form : "expiring";
}

/** Concurrent change of an edited key. The user can overwrite only `changed`. */
export type InlineConflict = "changed" | "deleted" | InlineObstacle;

export function conflictOf(edit: InlineEdit, now: KvPair | undefined): InlineConflict | undefined {
  const form = now === undefined ? "deleted" : inlineFormOf(now);
  if (typeof form === "string") return form;
  return form.text === edit.base || form.text === edit.text ? undefined : "changed";
}

/** Plans a check-and-set write of the encoded edit, which keeps the flags. */
export function planInlineEdit(now: KvPair, value: Uint8Array): KvChange {
  return { kind: "put", key: now.Key, value, flags: now.Flags, expects: now.ModifyIndex };
}

/** Adds or replaces an edit. Removes it if it is undefined or changes nothing. */
export function withEdit(edits: InlineEdits, key: string, edit: InlineEdit | undefined): InlineEdits {
  const next = new Map(edits);
  if (edit === undefined || edit.text === edit.base) next.delete(key);
  else next.set(key, edit);
  return next;
}

export function loadEdits(storage: DraftStorage, slot: string): InlineEdits {
  return new Map(JSON.parse(storage.getItem(slot) ?? "[]") as readonly (readonly [string, InlineEdit])[]);
}

/** Returns false if the storage is full, in which case a reload loses the edits. */
export function storeEdits(storage: DraftStorage, slot: string, edits: InlineEdits): boolean {
  storage.removeItem(slot);
  try {
    if (edits.size > 0) storage.setItem(slot, JSON.stringify([...edits]));
    return true;
  } catch (error) {
    if (error instanceof DOMException) return false;
    throw error;
  }
}
