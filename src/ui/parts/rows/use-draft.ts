/** Form draft of a resource that others may change concurrently. */
import { useState } from "preact/hooks";

interface DraftState<Draft> {
  readonly value: Draft;
  /** ModifyIndex that the draft is based on. */
  readonly index: number;
  readonly isTouched: boolean;
}

export interface RowDraft<Row, Draft> {
  readonly value: Draft;
  readonly isTouched: boolean;
  /** True if the resource changed since editing began. */
  readonly isOutdated: boolean;
  /** ModifyIndex that a save replaces. */
  readonly index: number;
  change(changes: Partial<Draft>): void;
  /** Resets the draft to `row`, after a save or to accept a concurrent change. */
  begin(row: Row): void;
}

/** Tracks `row` until the user edits the draft. A new resource has index 0. */
export function useDraft<Row extends { readonly ModifyIndex: number }, Draft extends object>(
  row: Row,
  toDraft: (row: Row) => Draft,
): RowDraft<Row, Draft> {
  const first = (from: Row): DraftState<Draft> => ({
    value: toDraft(from),
    index: from.ModifyIndex,
    isTouched: false,
  });
  const [state, setState] = useState(() => first(row));
  const isNewer = row.ModifyIndex > state.index;
  const shown = isNewer && !state.isTouched ? first(row) : state;
  return {
    ...shown,
    isOutdated: isNewer && state.isTouched,
    change: (changes) => setState({ ...shown, value: { ...shown.value, ...changes }, isTouched: true }),
    begin: (from) => setState(first(from)),
  };
}
