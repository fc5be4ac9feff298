/** Predicts what the key history retains of a deletion. */
import type { KvHistoryLimits, KvHistoryRule } from "../../../client/kv/history-rules.ts";
import type { KvPair } from "../../../client/kv/kv.ts";
import {
  changeOverheadBytes,
  defaultHistoryTotalBytes,
  transientShare,
} from "../../../domain/kv-history-defaults.ts";
import { parentOfSequenceKey } from "../../../domain/sequence-keys.ts";
import { ruleOf } from "./history.ts";

/** The values that a deletion adds to one limit of the history, and that do not safely fit. */
export interface Overflow {
  readonly bytes: number;
  readonly bytesMax: number;
  /** False if the loss depends on how full the history is, or on limits that the token cannot read. */
  readonly isCertain: boolean;
}

type Rule = Pick<KvHistoryRule, "Prefix" | "MaxVersions" | "MaxBytes">;
type Limits = Pick<KvHistoryLimits, "MaxTotalBytes"> & { readonly Rules: readonly Rule[] };
type Entry = Pick<KvPair, "Key" | "Value" | "IsCounter">;

const assumedLimits: Limits = {
  MaxTotalBytes: defaultHistoryTotalBytes,
  Rules: [{ Prefix: "", MaxVersions: 1, MaxBytes: 0 }],
};

/** Returns the most serious overflow, if any. Without `known` limits, assumes that all values are kept. */
export function findOverflow(entries: readonly Entry[], known: Limits | undefined): Overflow | undefined {
  const { MaxTotalBytes, Rules } = known ?? assumedLimits;
  const kept = entries.filter(({ Key }) => (ruleOf(Rules, Key)?.MaxVersions ?? 0) > 0);
  const overflows: Overflow[] = [];

  for (const [hasOwnBudget, some] of Map.groupBy(kept, isTransient)) {
    const [bytes, bytesMax] = [bytesOf(some), MaxTotalBytes * (hasOwnBudget ? transientShare : 1)];
    // A full history keeps its newer half.
    if (bytes > bytesMax / 2) {
      overflows.push({ bytes, bytesMax, isCertain: known !== undefined && bytes > bytesMax });
    }

    for (const [rule, ruled] of Map.groupBy(some, ({ Key }) => ruleOf(Rules, Key))) {
      const overflow = { bytes: bytesOf(ruled), bytesMax: rule?.MaxBytes || Infinity, isCertain: true };
      if (overflow.bytes > overflow.bytesMax) overflows.push(overflow);
    }
  }
  return overflows.find(({ isCertain }) => isCertain) ?? overflows[0];
}

function isTransient({ Key, IsCounter }: Entry): boolean {
  return IsCounter === true || parentOfSequenceKey(Key) !== undefined;
}

function bytesOf(entries: readonly Entry[]): number {
  const encoder = new TextEncoder();
  return entries.reduce(
    (sum, { Key, Value }) => sum + changeOverheadBytes + encoder.encode(Key).length + Value.length,
    0,
  );
}

/** Returns the longest text with which all keys begin. It splits no surrogate pair. */
export function commonPrefix(keys: readonly string[]): string {
  let prefix = keys[0] ?? "";
  for (const key of keys) while (!key.startsWith(prefix)) prefix = prefix.replace(/.$/su, "");
  return prefix;
}
