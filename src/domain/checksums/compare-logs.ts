import type { LogChecksum } from "./log-checksums.ts";

/** The entries `First` through `Index`, which all belong to `Term`. Reveals nothing about their contents. */
export type Chain = Omit<LogChecksum, "Sum">;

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
  const conflict = firstConflict(chainsOf(ours), chainsOf(theirs));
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

/** Returns the extent of each chain, in log order. */
export function chainsOf(checksums: readonly LogChecksum[]): readonly Chain[] {
  const ends = new Map<number, Chain>();
  for (const { Term, First, Index } of checksums) {
    if (Index > (ends.get(First)?.Index ?? 0)) ends.set(First, { Term, First, Index });
  }
  return [...ends.values()].sort((a, b) => a.First - b.First);
}

/** Returns the first index at which the chains alone show that two logs differ, or `Infinity`. */
export function firstConflict(ours: readonly Chain[], theirs: readonly Chain[]): number {
  return Math.min(firstContradictedStart(ours, theirs), firstContradictedStart(theirs, ours));
}

function firstContradictedStart(chains: readonly Chain[], others: readonly Chain[]): number {
  const contradicted = chains.find(({ Term, First }, at) =>
    others.some((other) => {
      if (other.Index < First) return false;
      // Terms never decrease along a log.
      if (other.Term < Term) return true;
      // No chain runs across a restore. The oldest chain may instead begin after a snapshot without checksums.
      return other.Term === Term && other.First < First && at > 0;
    }),
  );
  return contradicted?.First ?? Infinity;
}
