/** Edit state of a folder's table. It survives navigation and a reload, but not closing the tab. */
import { signal, type ReadonlySignal } from "@preact/signals";
import { useMemo } from "preact/hooks";
import {
  loadEdits,
  storeEdits,
  withEdit,
  type InlineEdit,
  type InlineEdits,
} from "../../../model/kv/inline-edits.ts";
import { useUi } from "../../../parts/ui.ts";

export interface InlineEditing {
  readonly edits: ReadonlySignal<InlineEdits>;
  /** False if the edits do not fit in browser storage. */
  readonly isPersistent: ReadonlySignal<boolean>;
  /** Records an edit; `undefined` discards it. */
  set(key: string, edit: InlineEdit | undefined): void;
  clear(): void;
}

export function useInlineEdits(prefix: string): InlineEditing {
  const slot = `proconsul-edits ${useUi().router.scope} ${prefix}`;
  return useMemo(() => {
    const edits = signal(loadEdits(sessionStorage, slot));
    const isPersistent = signal(true);
    const put = (next: InlineEdits): void => {
      edits.value = next;
      isPersistent.value = storeEdits(sessionStorage, slot, next);
    };
    return {
      edits,
      isPersistent,
      set: (key, edit) => put(withEdit(edits.peek(), key, edit)),
      clear: () => put(new Map()),
    };
  }, [slot]);
}
