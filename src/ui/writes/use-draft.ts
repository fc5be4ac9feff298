/** Unsaved input of a form. It outlives the form's component, as during a login. */
import { useUi } from "../parts/ui.ts";

export interface Draft<Fields> {
  readonly value: Fields;
  readonly isChanged: boolean;
  readonly change: (changes: Partial<Fields>) => void;
  readonly discard: () => void;
}

/** Compares plain JSON values. */
export function isSameValue(one: unknown, other: unknown): boolean {
  return JSON.stringify(one) === JSON.stringify(other);
}

/** For a form that edits no stored object. `form` is unique on its page, and `Fields` is plain JSON. */
export function useDraft<Fields extends object>(form: string, initial: Fields): Draft<Fields> {
  const slot = useUi().drafts.slot<Fields>(form);
  return {
    value: slot.get() ?? initial,
    isChanged: slot.get() !== undefined,
    change: (changes) => {
      const value = { ...(slot.get() ?? initial), ...changes };
      slot.set(isSameValue(value, initial) ? undefined : value);
    },
    discard: () => slot.set(undefined),
  };
}
