/** Line-based diff. */
import { diffArrays } from "diff";

/** A run of unchanged, added or removed lines. */
export interface LinesPart {
  readonly added: boolean;
  readonly removed: boolean;
  readonly value: readonly string[];
}

/** Maximum edit distance. Diffing takes quadratic time, and larger diffs are unreadable anyway. */
const editLengthMax = 2_000;

/** Returns the runs in order. In a replacement, removed lines precede added ones. */
export function diffLines(before: readonly string[], after: readonly string[]): readonly LinesPart[] {
  return (
    diffArrays([...before], [...after], { maxEditLength: editLengthMax }) ?? [
      { added: false, removed: true, value: before },
      { added: true, removed: false, value: after },
    ]
  );
}
