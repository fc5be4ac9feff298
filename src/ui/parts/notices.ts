/** Toast notifications for action results, with optional undo. */
import { signal, type ReadonlySignal } from "@preact/signals";

/** One toast. It disappears automatically, later if it offers undo. */
export interface Notice {
  readonly id: number;
  readonly text: string;
  readonly isError: boolean;
  readonly act?: { readonly label: string; readonly run: () => void } | undefined;
}

export interface Notices {
  readonly shown: ReadonlySignal<readonly Notice[]>;
  notify(text: string, act?: Notice["act"]): void;
  fail(text: string, act?: Notice["act"]): void;
  dismiss(id: number): void;
  /** Announces to screen readers only, batched to at most once every five seconds. */
  announce(text: string): void;
  readonly announced: ReadonlySignal<string>;
}

const shownMs = 6_000;
/** Undo window. */
const undoMs = 10_000;
const announceEveryMs = 5_000;

export function createNotices(): Notices {
  const shown = signal<readonly Notice[]>([]);
  const announced = signal("");
  let lastId = 0;
  let waiting: string[] = [];
  let isResting = false;

  const dismiss = (id: number): void => void (shown.value = shown.value.filter((one) => one.id !== id));
  const add = (notice: Omit<Notice, "id">): void => {
    lastId += 1;
    const id = lastId;
    shown.value = [...shown.value, { ...notice, id }];
    // Errors stay until dismissed.
    if (!notice.isError) setTimeout(() => dismiss(id), notice.act === undefined ? shownMs : undoMs);
  };

  const flush = (): void => {
    isResting = waiting.length > 0;
    if (!isResting) return;
    announced.value = waiting.join(". ");
    waiting = [];
    setTimeout(flush, announceEveryMs);
  };

  return {
    shown,
    announced,
    dismiss,
    notify: (text, act) => add({ text, isError: false, act }),
    fail: (text, act) => add({ text, isError: true, act }),
    announce: (text) => {
      waiting.push(text);
      if (!isResting) flush();
    },
  };
}
