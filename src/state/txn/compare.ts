/** The comparisons of `check-value`. */
import { parseCounter } from "../../domain/counter-value.ts";
import { sameBytes } from "../../lib/bytes/same-bytes.ts";
import { quoteGo } from "../../lib/go/quote.ts";
import type { DirEntry } from "../../wire/kv/structs.ts";
import type { TxnKVOp } from "../../wire/txn/structs.ts";

const orderings: ReadonlyMap<string, (stored: bigint, given: bigint) => boolean> = new Map([
  ["<", (stored: bigint, given: bigint) => stored < given],
  ["<=", (stored, given) => stored <= given],
  [">", (stored, given) => stored > given],
  [">=", (stored, given) => stored >= given],
]);
const empty = new Uint8Array(0);

export function comparisonProblem({ Compare, DirEnt }: TxnKVOp): string | undefined {
  if (["", "=", "!="].includes(Compare)) return undefined;
  if (!orderings.has(Compare)) return `unknown comparison ${quoteGo(Compare)}: use =, !=, <, <=, > or >=`;
  return parseCounter(DirEnt.Value) === undefined
    ? `the comparison ${Compare} requires an integer`
    : undefined;
}

/** Equality compares bytes, and a missing key equals nothing. Orderings compare counters, and a missing key is 0. */
export function matchesValue(entry: DirEntry | undefined, { Compare, DirEnt }: TxnKVOp): boolean {
  const ordering = orderings.get(Compare);
  if (ordering === undefined) {
    const isEqual = entry !== undefined && sameBytes(entry.Value ?? empty, DirEnt.Value ?? empty);
    return isEqual !== (Compare === "!=");
  }
  const [stored, given] = [parseCounter(entry?.Value ?? null), parseCounter(DirEnt.Value)];
  return stored !== undefined && given !== undefined && ordering(stored, given);
}
