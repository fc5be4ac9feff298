/**
 * Remembers the sequences whose numbers are ahead of the log, as after an import from an older cluster.
 *
 * Only the leader reads the marks, and puts an offset into the command. A server that lacks them therefore applies the
 * same log to the same keys.
 */
import { numbersPerIndex, parentOfSequenceKey } from "../../domain/sequence-keys.ts";
import type { ByteString } from "../../lib/bytes/byte-string.ts";
import type { SequenceMark } from "../../wire/txn/structs.ts";
import type { Scope } from "../store/scope.ts";
import { Table } from "../store/table.ts";

/** Per namespace. Beyond it, the marks that rose longest ago are evicted. */
export const sequenceMarksBytesMax = 512 * 1024;
/** Estimated memory of a mark beside its prefix. */
const overheadBytes = 128;
/** Fits every safe integer, so that string order equals log order. */
const indexDigits = 16;
/** A stray key near the end of the numbers must not exhaust its sequence after it is deleted. */
const keyIndexMax = 9e12;

export const sequenceMarks = new Table<SequenceMark, never, "byIndex">({
  name: "sequence-marks",
  level: "scope",
  key: ({ Prefix }) => Prefix,
  unique: { byIndex: ({ Index, Prefix }) => String(Index).padStart(indexDigits, "0") + Prefix },
  hasNoLastIndex: true,
  bytesOf: ({ Prefix }) => overheadBytes + 2 * Prefix.length,
});

/** Call it when a key is created, and when it is deleted: an earlier release may have stored it. */
export function markSequence(scope: Scope, Index: number, key: string): void {
  const Prefix = parentOfSequenceKey(key) as ByteString | undefined;
  if (Prefix === undefined) return;
  const KeyIndex = Number(BigInt(key.slice(Prefix.length)) / numbersPerIndex);
  if (KeyIndex <= Index || KeyIndex > keyIndexMax) return;
  if (KeyIndex <= (sequenceMarks.get(scope, Prefix)?.KeyIndex ?? 0)) return;
  sequenceMarks.put(scope, Index, { Prefix, KeyIndex, Index });
  while (sequenceMarks.bytes(scope) > sequenceMarksBytesMax) {
    const oldest = sequenceMarks.scanIndex(scope, "byIndex").first();
    if (oldest === undefined) return;
    sequenceMarks.delete(scope, Index, oldest.Prefix);
  }
}
