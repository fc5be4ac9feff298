import type { LogChecksum } from "./log-checksums.ts";

export type LogComparison =
  /** `through` is the last checkpoint that both logs have. */
  | { readonly kind: "equal"; readonly through: number }
  /** At least one of the entries `from` to `through` differs. */
  | { readonly kind: "different"; readonly from: number; readonly through: number }
  /** The logs have no checkpoint in common. */
  | { readonly kind: "unknown" };

/** Compares the checksums of two servers, and returns the earliest difference. The order of the two does not matter. */
export function compareLogs(ours: readonly LogChecksum[], theirs: readonly LogChecksum[]): LogComparison {
  const keyOf = ({ Term, First, Index }: LogChecksum): string => `${Term} ${First} ${Index}`;
  const sums = new Map(theirs.map((one) => [keyOf(one), one.Sum]));
  const conflict = firstTermConflict(chainEnds(ours), chainEnds(theirs));
  let equalThrough = 0;
  for (const one of ours.toSorted((a, b) => a.Index - b.Index)) {
    const sum = sums.get(keyOf(one));
    if (sum === undefined || one.Index >= conflict) continue;
    if (sum !== one.Sum) {
      return { kind: "different", from: Math.max(one.First, equalThrough + 1), through: one.Index };
    }
    equalThrough = one.Index;
  }
  if (conflict < Infinity) return { kind: "different", from: conflict, through: conflict };
  return equalThrough === 0 ? { kind: "unknown" } : { kind: "equal", through: equalThrough };
}

function chainEnds(checksums: readonly LogChecksum[]): readonly LogChecksum[] {
  const ends = new Map<number, LogChecksum>();
  for (const one of checksums) if (one.Index > (ends.get(one.First)?.Index ?? 0)) ends.set(one.First, one);
  return [...ends.values()];
}

/** Returns the first index whose entry has different terms in the two logs, or `Infinity`. */
function firstTermConflict(ours: readonly LogChecksum[], theirs: readonly LogChecksum[]): number {
  let first = Infinity;
  for (const a of ours) {
    for (const b of theirs) {
      const from = Math.max(a.First, b.First);
      if (a.Term !== b.Term && from <= Math.min(a.Index, b.Index)) first = Math.min(first, from);
    }
  }
  return first;
}
