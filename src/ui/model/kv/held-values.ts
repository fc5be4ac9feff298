/** Finds the stored values that the drafts of a tab hold beside the user's text, and erases them. */
import type { KvPair } from "../../../client/kv/kv.ts";
import { sameBytes } from "../bytes.ts";
import { withoutOriginal, withoutValue } from "./draft.ts";
import { loadEdits, storeEdits } from "./inline-edits.ts";
import { openDrafts, type DraftOrigin, type DraftStorage } from "./stored-draft.ts";
import { formOf } from "./value.ts";

export interface HeldValue extends DraftOrigin {
  readonly datacenter: string;
  /** "" if the page's address named none. */
  readonly namespace: string;
  readonly key: string;
  /** Erases the held value, unless it is that of `current`, the key's entry. Keeps the user's text. */
  readonly erase: (current: KvPair | undefined) => void;
}

/** `name` is that of a storage entry with the draft of a key, or with the edits of a folder's table. */
export function listHeldValues(storage: DraftStorage, name: string): readonly HeldValue[] {
  const [, kind, scope = "", datacenter = "", namespace = "", path = ""] =
    /^proconsul-(\w+) ((\S+)(?: \/ (\S+))?) (.*)$/su.exec(name) ?? [];
  const held = kind === "edits" ? inTable(storage, name) : inEditor(storage, scope, path);
  return held.map((one) => ({ ...one, datacenter, namespace }));
}

type Held = Omit<HeldValue, "datacenter" | "namespace">;

function inEditor(storage: DraftStorage, scope: string, key: string): readonly Held[] {
  const drafts = openDrafts(storage, scope);
  const found = drafts.get(key);
  const erase: Held["erase"] = (current) => {
    // The user may have typed on, or saved.
    const draft = drafts.get(key);
    if (draft === undefined || draft.index !== found?.index) return;
    const isCurrent =
      current !== undefined && draft.base !== undefined && sameBytes(draft.base.value, current.Value);
    drafts.put(key, {
      ...draft,
      ...(!isCurrent && { base: withoutValue(draft.base), isPurged: true }),
      writing: withoutOriginal(draft.writing),
      index: current?.ModifyIndex,
    });
  };
  return found === undefined ? [] : [{ key, index: found.index, isPurged: found.isPurged, erase }];
}

function inTable(storage: DraftStorage, slot: string): readonly Held[] {
  return [...loadEdits(storage, slot)].map(([key, { index, isPurged }]) => ({
    key,
    index,
    isPurged,
    erase: (current) => {
      const edits = loadEdits(storage, slot);
      const edit = edits.get(key);
      if (edit === undefined || edit.index !== index) return;
      const form = current && formOf(current.Value);
      const isCurrent = form?.kind === "text" && form.text === edit.base;
      const erased = {
        ...edit,
        ...(!isCurrent && { base: "", isPurged: true }),
        index: current?.ModifyIndex,
      };
      storeEdits(storage, slot, new Map(edits).set(key, erased));
    },
  }));
}
