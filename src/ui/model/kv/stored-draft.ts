/** Persists drafts in browser storage. They survive a reload, but not closing the tab. */
import { fromBase64 } from "../../../lib/bytes/base64.ts";
import type { Content, EditorContent } from "./draft.ts";

/** Links an unsaved edit to the stored value that it began with, so that a purge of that value reaches it. */
export interface DraftOrigin {
  /** `ModifyIndex` of the oldest entry whose value the edit may hold. */
  readonly index?: number | undefined;
  /** True once that value was removed from the edit. The user's own text may still contain it. */
  readonly isPurged?: boolean | undefined;
}

/** Unsaved edit of a key. */
export interface Draft extends DraftOrigin {
  /** Content when editing began; `undefined` if the key did not exist. */
  readonly base: Content | undefined;
  readonly writing: EditorContent;
  /** Raw input, which may not be a valid number yet. */
  readonly flags: string;
  /** Expiry time of the version that the draft is based on. */
  readonly expiresAtMs?: number | undefined;
  /** Browser time of the last edit. */
  readonly atMs: number;
}

/** Subset of `sessionStorage`. */
export type DraftStorage = Pick<Storage, "getItem" | "setItem" | "removeItem">;

/** Drafts of this tab in one datacenter and namespace, by key. */
export interface Drafts {
  get(key: string): Draft | undefined;
  /** Returns false if the storage is full, in which case a reload loses the draft. */
  put(key: string, draft: Draft): boolean;
  drop(key: string): void;
}

interface StoredBase {
  readonly value: string;
  readonly flags: string;
}

export function openDrafts(storage: DraftStorage, scope: string): Drafts {
  const cursorOf = (key: string): string => `proconsul-draft ${scope} ${key}`;
  return {
    get: (key) => {
      const text = storage.getItem(cursorOf(key));
      if (text === null) return undefined;
      const { base, ...draft } = JSON.parse(text) as Omit<Draft, "base"> & { readonly base?: StoredBase };
      return {
        ...draft,
        base: base && { value: fromBase64(base.value), flags: BigInt(base.flags) },
      };
    },

    put: (key, { base, ...draft }) => {
      const stored: StoredBase | undefined = base && {
        value: base.value.toBase64(),
        flags: String(base.flags),
      };
      try {
        storage.setItem(cursorOf(key), JSON.stringify({ ...draft, base: stored }));
        return true;
      } catch (error) {
        // Quota exceeded. Removes any older draft of the key, so that it does not reappear.
        if (!(error instanceof DOMException)) throw error;
        storage.removeItem(cursorOf(key));
        return false;
      }
    },

    drop: (key) => storage.removeItem(cursorOf(key)),
  };
}
