/** Unsaved input of this tab. That of forms stays in memory, by page. Only the drafts of keys are stored. */
import { computed, signal, type ReadonlySignal } from "@preact/signals";
import type { DraftStorage } from "../model/kv/stored-draft.ts";

export interface DraftSlot<Value> {
  get(): Value | undefined;
  set(value: Value | undefined): void;
}

export interface Drafts {
  /** The tab's storage, for the drafts of keys. */
  readonly storage: DraftStorage;
  /** Names of their entries in `storage`. Each write gives a new list. */
  readonly storedNames: ReadonlySignal<readonly string[]>;
  /** True if there is unsaved input of any kind. */
  readonly hasAny: ReadonlySignal<boolean>;
  /** Reports edits that may not be in `storage`, until the returned function is called. */
  hold(): () => void;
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

function listStored(): readonly string[] {
  return Object.keys(sessionStorage).filter((name) => /^proconsul-(?:draft|edits) /u.test(name));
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

  const storedNames = signal(listStored());
  const heldCount = signal(0);
  const count = (step: number): void => void (heldCount.value = heldCount.peek() + step);

  return {
    storage: {
      getItem: (name) => sessionStorage.getItem(name),
      setItem: (name, text) => {
        sessionStorage.setItem(name, text);
        storedNames.value = listStored();
      },
      removeItem: (name) => {
        sessionStorage.removeItem(name);
        storedNames.value = listStored();
      },
    },
    storedNames,
    hasAny: computed(() => stored.value.length + storedNames.value.length + heldCount.value > 0),
    hold: () => {
      count(1);
      return () => count(-1);
    },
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
