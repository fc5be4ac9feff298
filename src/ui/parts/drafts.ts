/** Unsaved input of forms, by page. It can hold secrets, so it stays in memory. */
import { signal } from "@preact/signals";

export interface DraftSlot<Value> {
  get(): Value | undefined;
  set(value: Value | undefined): void;
}

export interface Drafts {
  /** Returns the place of one form's draft on the current page. */
  slot<Value>(form: string): DraftSlot<Value>;
  /** Asks before it discards the current page's drafts. Returns false if the operator wants to stay. */
  confirmLeaving(): boolean;
  /** Only asks. */
  confirmDiscarding(): boolean;
  discardPage(): void;
  discardAll(): void;
}

interface StoredDraft {
  readonly path: string;
  readonly form: string;
  readonly value: unknown;
}

/** Back and Forward cannot be refused, so they keep a page's drafts for its next visit. */
export function createDrafts(question: string): Drafts {
  const stored = signal<readonly StoredDraft[]>([]);
  const isElsewhere = ({ path }: StoredDraft): boolean => path !== location.pathname;
  const discardPage = (): void => void (stored.value = stored.value.filter(isElsewhere));
  const discardAll = (): void => void (stored.value = []);

  // The user has agreed to discard them, but the browser may keep this document for Back.
  addEventListener("pagehide", discardAll);
  addEventListener("beforeunload", (event) => {
    if (stored.value.length > 0) event.preventDefault();
  });

  return {
    slot<Value>(form: string): DraftSlot<Value> {
      const path = location.pathname;
      const isOwn = (draft: StoredDraft): boolean => draft.path === path && draft.form === form;
      return {
        // The page and the form determine the type.
        get: () => stored.value.find(isOwn)?.value as Value | undefined,
        set: (value) => {
          const others = stored.value.filter((draft) => !isOwn(draft));
          stored.value = value === undefined ? others : [...others, { path, form, value }];
        },
      };
    },
    confirmLeaving: () => {
      const mayLeave = stored.value.every(isElsewhere) || confirm(question);
      if (mayLeave) discardPage();
      return mayLeave;
    },
    confirmDiscarding: () => confirm(question),
    discardPage,
    discardAll,
  };
}
