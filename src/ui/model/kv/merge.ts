/** Line-based three-way merge and side-by-side diff. */
import { diffLines } from "./line-diff.ts";

/** Replaces base lines `from` (inclusive) to `to` (exclusive) with `lines`. */
interface Hunk {
  readonly from: number;
  readonly to: number;
  readonly lines: readonly string[];
}

function hunksOf(base: readonly string[], other: readonly string[]): readonly Hunk[] {
  const hunks: Hunk[] = [];
  let at = 0;
  let open: { from: number; lines: string[] } | undefined;
  const close = (): void => {
    if (open !== undefined) hunks.push({ ...open, to: at });
    open = undefined;
  };
  for (const { added, removed, value } of diffLines(base, other)) {
    if (!added && !removed) close();
    else open ??= { from: at, lines: [] };
    if (added) open?.lines.push(...value);
    else at += value.length;
  }
  close();
  return hunks;
}

/** Result of a three-way merge. */
export interface Merged {
  readonly text: string;
  /** Number of conflicts, each enclosed in conflict markers. */
  readonly conflictCount: number;
}

/** Labels for the conflict markers. */
export interface MergeNames {
  readonly mine: string;
  readonly theirs: string;
}

/** Merges both edits of `base`. Adjacent hunks count as one region, because neighboring lines are often related. */
export function mergeTexts(
  versions: { readonly base: string; readonly mine: string; readonly theirs: string },
  names: MergeNames,
): Merged {
  const [base = [], mine = [], theirs = []] = [versions.base, versions.mine, versions.theirs].map((text) =>
    text.split("\n"),
  );
  const sides = [hunksOf(base, mine), hunksOf(base, theirs)] as const;
  const all = sides.flat().toSorted((a, b) => a.from - b.from || a.to - b.to);

  const lines: string[] = [];
  let conflictCount = 0;
  let at = 0;
  for (let next = 0; next < all.length;) {
    const from = all[next]?.from ?? 0;
    let to = from;
    for (; next < all.length && (all[next]?.from ?? 0) <= to; next += 1) {
      to = Math.max(to, all[next]?.to ?? 0);
    }

    const range = { from, to };
    const [own, others] = sides.map((hunks) => versionOf(base, hunks, range));
    const old = base.slice(from, to);
    lines.push(...base.slice(at, from));
    at = to;

    if (own === undefined || others === undefined) continue;
    if (isSame(own, others) || isSame(others, old)) lines.push(...own);
    else if (isSame(own, old)) lines.push(...others);
    else {
      conflictCount += 1;
      lines.push(`<<<<<<< ${names.mine}`, ...own, "=======", ...others, `>>>>>>> ${names.theirs}`);
    }
  }

  return { text: [...lines, ...base.slice(at)].join("\n"), conflictCount };
}

/** Tests for the first or last marker of a conflict. The middle one also underlines headings. */
export function hasConflictMarkers(text: string): boolean {
  return /^(?:<{7}|>{7}) /mu.test(text);
}

/** Returns one side's lines for a region of the base. */
function versionOf(
  base: readonly string[],
  hunks: readonly Hunk[],
  { from, to }: { readonly from: number; readonly to: number },
): readonly string[] {
  const lines: string[] = [];
  let at = from;
  for (const hunk of hunks) {
    if (hunk.from < from || hunk.to > to) continue;
    lines.push(...base.slice(at, hunk.from), ...hunk.lines);
    at = hunk.to;
  }
  return [...lines, ...base.slice(at, to)];
}

function isSame(one: readonly string[], other: readonly string[]): boolean {
  return one.length === other.length && one.every((line, at) => line === other[at]);
}

/** One row of a side-by-side diff; a side without a line is `undefined`. */
export type ComparedLine =
  | {
      readonly kind: "same" | "changed";
      readonly left: string | undefined;
      readonly right: string | undefined;
    }
  /** Collapsed run of unchanged lines. */
  | { readonly kind: "gap"; readonly count: number };

/** Unchanged lines shown around a change. */
const contextLines = 3;

/** Diffs two texts side by side, collapsing unchanged lines outside the context. */
export function compareTexts(left: string, right: string): readonly ComparedLine[] {
  const before = left.split("\n");
  const rows: ComparedLine[] = [];
  let at = 0;
  const same = (to: number, isLast: boolean): void => {
    const lines = before.slice(at, to);
    const head = at === 0 ? 0 : contextLines;
    const tail = isLast ? 0 : contextLines;
    const push = (line: string): void => void rows.push({ kind: "same", left: line, right: line });
    if (lines.length <= head + tail + 1) return lines.forEach(push);
    lines.slice(0, head).forEach(push);
    rows.push({ kind: "gap", count: lines.length - head - tail });
    lines.slice(lines.length - tail).forEach(push);
  };
  for (const { from, to, lines } of hunksOf(before, right.split("\n"))) {
    same(from, false);
    for (let line = 0; line < Math.max(to - from, lines.length); line += 1) {
      rows.push({ kind: "changed", left: before.slice(from, to)[line], right: lines[line] });
    }
    at = to;
  }
  same(before.length, true);
  return rows;
}

/** Splits `line` into the start that it shares with `other`, the differing middle, and the shared end. */
export function splitChange(
  line: string,
  other: string,
): readonly [start: string, middle: string, end: string] {
  // Compares whole words, which also keeps surrogate pairs together.
  const [own = [], others = []] = [line, other].map((one) => one.match(/\w+|./gsu) ?? []);
  const shortest = Math.min(own.length, others.length);
  let [head, tail] = [0, 0];
  while (head < shortest && own[head] === others[head]) head += 1;
  while (head + tail < shortest && own.at(-1 - tail) === others.at(-1 - tail)) tail += 1;
  const end = own.length - tail;
  return [own.slice(0, head).join(""), own.slice(head, end).join(""), own.slice(end).join("")];
}
