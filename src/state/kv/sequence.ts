/**
 * Sequence keys: a prefix and 20 digits. The number derives from the log index, so it also exceeds those of deleted
 * keys, and those from before a restore, without a stored counter. An imported sequence adds an offset to the index.
 */
import type { ByteString } from "../../lib/bytes/byte-string.ts";
import { quoteGoBytes } from "../../lib/go/quote.ts";
import type { DirEntry } from "../../wire/kv/structs.ts";
import { Refusal } from "../store/refusal.ts";
import type { Scope } from "../store/scope.ts";
import { kvSetItem } from "./kv.ts";
import { kvs } from "./tables.ts";
import {
  isSequenceKey,
  numbersPerIndex,
  sequenceDigits,
  sequencePrefix,
} from "../../domain/sequence-keys.ts";
import type { TxnKVOp } from "../../wire/txn/structs.ts";
import { pushedItem } from "../queues/attempts.ts";
import { wholeMs } from "../queues/settings.ts";

/** Other keys that the search for the last number passes. */
const skippedMax = 64;

/** Creates the next key of the prefix `given.Key`. */
export function kvSequence(
  scope: Scope,
  index: number,
  { DirEnt: given, IndexOffset, Delay }: TxnKVOp,
): DirEntry | Refusal {
  const Key = nextKey(scope, index + IndexOffset, given.Key);
  if (Key === undefined || !isSequenceKey(given.Key, Key)) {
    return new Refusal(`failed to extend sequence ${quoteGoBytes(given.Key)}, other keys occupy its numbers`);
  }
  return kvSetItem(scope, index, {
    ...given,
    Key,
    Session: "",
    Item: pushedItem(scope, Key, wholeMs(Delay)),
  });
}

/** Continues after a higher number, which comes from this transaction or was imported from another cluster. */
function nextKey(scope: Scope, index: number, prefix: string): ByteString | undefined {
  const keyOf = (number: bigint): ByteString =>
    (prefix + String(number).padStart(sequenceDigits, "0")) as ByteString;
  const lowest = keyOf(BigInt(index) * numbersPerIndex);
  const rows = kvs.scan(scope, prefix);
  let key = `${sequencePrefix(prefix)}:`;
  for (let skipped = 0; skipped <= skippedMax; skipped += 1) {
    key = rows.lastBefore(key)?.Key ?? "";
    if (key < lowest) return lowest;
    if (isSequenceKey(prefix, key)) return keyOf(BigInt(key.slice(prefix.length)) + 1n);
  }
  return undefined;
}
