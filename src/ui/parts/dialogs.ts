/**
 * Holds the open confirmation, which the frame renders. Its props stay as they were at the click, whatever live data
 * does to the page that opened it.
 */
import { signal, type ReadonlySignal, type Signal } from "@preact/signals";
import { Fragment, h, type JSX } from "preact";

export interface Dialogs {
  readonly current: ReadonlySignal<JSX.Element | undefined>;
  /** Replaces any open dialog, and the login form. */
  open(dialog: JSX.Element): void;
  close(): void;
}

export function createDialogs(isLoginShown: Signal<boolean>): Dialogs {
  const current = signal<JSX.Element>();
  return {
    current,
    open: (dialog) => {
      isLoginShown.value = false;
      // The key keeps a dialog from inheriting the state of the one that it replaces.
      current.value = h(Fragment, { key: dialog }, dialog);
    },
    close: () => void (current.value = undefined),
  };
}
