/** Keys and folders selected for a bulk operation. */
import { signal, type ReadonlySignal, type Signal } from "@preact/signals";

/** Selection state. A folder includes everything under it. */
export interface Selection {
  /** True in selection mode. */
  readonly isOn: Signal<boolean>;
  readonly paths: ReadonlySignal<ReadonlySet<string>>;
  has(path: string): boolean;
  toggle(path: string): void;
  /** Clears the selection and leaves selection mode. */
  end(): void;
}

export function createSelection(): Selection {
  const isOn = signal(false);
  const paths = signal<ReadonlySet<string>>(new Set());
  return {
    isOn,
    paths,
    has: (path) => paths.value.has(path),
    toggle: (path) => {
      const next = new Set(paths.peek());
      if (!next.delete(path)) next.add(path);
      paths.value = next;
    },
    end: () => {
      isOn.value = false;
      paths.value = new Set();
    },
  };
}
