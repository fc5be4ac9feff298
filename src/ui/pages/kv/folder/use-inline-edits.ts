/** Edit state of a folder's table. It survives navigation and a reload, but not closing the tab. */
import { batch, signal, type ReadonlySignal } from "@preact/signals";
import { useEffect, useMemo } from "preact/hooks";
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
  const { router, drafts } = useUi();
  const slot = `proconsul-edits ${router.scope} ${prefix}`;
  const editing = useMemo(() => {
    const edits = signal(loadEdits(drafts.storage, slot));
    const isPersistent = signal(true);
    const put = (next: InlineEdits): void =>
      batch(() => {
        edits.value = next;
        isPersistent.value = storeEdits(drafts.storage, slot, next);
      });
    return {
      edits,
      isPersistent,
      set: (key: string, edit: InlineEdit | undefined) => put(withEdit(edits.peek(), key, edit)),
      clear: () => put(new Map()),
    };
  }, [slot]);

  // A purge changes the stored edits.
  const { edits, isPersistent } = editing;
  useEffect(
    () =>
      drafts.storedNames.subscribe(() => {
        if (isPersistent.peek()) edits.value = loadEdits(drafts.storage, slot);
      }),
    [editing],
  );
  useEffect(() => (isPersistent.value ? undefined : drafts.hold()), [isPersistent.value]);
  return editing;
}
