/**
 * Receipts of the writes that had an idempotency key.
 *
 * Only the leader reads them, before it proposes. They never decide the effect of a command, so a server that keeps
 * none applies the same log to the same data. docs/internals/state-machine.md has the invariants.
 */
import type { SlicedWork } from "../../lib/async/sliced-work.ts";
import {
  receiptLifetimeMs,
  receiptResultsBytesMax,
  receiptsBytesMax,
  receiptsMax,
} from "../../domain/kv-limits.ts";
import { assert, must } from "../../lib/assert.ts";
import type { Receipt, TxnRequest, TxnResponse } from "../../wire/txn/structs.ts";
import type { Scope } from "../store/scope.ts";
import { Table } from "../store/table.ts";
import { ownedValue } from "../kv/tables.ts";
import { txnResult } from "./result.ts";

/** Estimated memory of a receipt, of each error, and of each result beside its key. */
const overheadBytes = 224;
/** Fits every safe integer, so that string order equals log order. */
const indexDigits = 16;
/** Keeps the first write after a quiet period short. */
const expiriesPerWriteMax = 1024;

/** ID of the row that has the time of the last receipt that was evicted early. No digest is this short. */
const markId = "evicted";

const indexKeyOf = (index: number): string => String(index).padStart(indexDigits, "0");
const afterMark = indexKeyOf(1);

function resultsBytes(response: TxnResponse | null): number {
  return (response?.Results ?? []).reduce((sum, { KV }) => sum + overheadBytes + (KV?.Key.length ?? 0), 0);
}

export const receipts = new Table<Receipt, never, "byIndex" | "withResults">({
  name: "receipts",
  level: "scope",
  key: ({ ID }) => ID,
  unique: {
    byIndex: ({ Index }) => indexKeyOf(Index),
    withResults: ({ Index, Response }) =>
      (Response?.Results?.length ?? 0) > 0 ? indexKeyOf(Index) : undefined,
  },
  hasNoLastIndex: true,
  isWatchedAsWhole: true,
  bytesOf: ({ Response }) => overheadBytes * (1 + (Response?.Errors?.length ?? 0)) + resultsBytes(Response),
});

export function isExpired({ TimeMs }: Receipt, nowMs: number): boolean {
  return nowMs - TimeMs >= receiptLifetimeMs;
}

function lastReceipt(scope: Scope): Receipt | undefined {
  return receipts.scanIndex(scope, "byIndex").lastBefore("9".repeat(indexDigits));
}

/** Returns 0 without a receipt. */
export function lastReceiptMs(scope: Scope): number {
  return lastReceipt(scope)?.TimeMs ?? 0;
}

/** Returns the time up to which a write may have lost its receipt. */
export function evictedThroughMs(scope: Scope, nowMs: number): number {
  return Math.max(receipts.get(scope, markId)?.TimeMs ?? -Infinity, nowMs - receiptLifetimeMs);
}

/** Stores the receipt of a committed write, and evicts expired and surplus ones of its namespace. */
export function recordReceipt(
  scope: Scope,
  { Idempotency, Ops }: Pick<TxnRequest, "Idempotency" | "Ops">,
  response: TxnResponse,
): void {
  if (Idempotency === null) return;

  const { Index } = response;
  // A value that was read must not outlive the purge of its key.
  const hasRows = (Ops ?? []).some(({ KV }) => KV === null || KV.Verb.startsWith("get"));
  const Response = hasRows || resultsBytes(response) > receiptResultsBytesMax ? null : response;
  receipts.put(scope, Index, { ...Idempotency, Index, Response });

  const outlastsResults = Idempotency.OutlastsResults === true;
  if (outlastsResults) while (receipts.bytes(scope) > receiptsBytesMax && evictResults(scope, Index));

  for (let evicted = 0; ; evicted += 1) {
    const rows = receipts.scanIndex(scope, "byIndex");
    assert(rows.size === receipts.scan(scope).size, "each receipt has a log index of its own (RC4)");
    const oldest = rows.first();
    if (oldest === undefined) return;
    const isSurplus = hasSurplus(scope);
    if (!isSurplus && (evicted >= expiriesPerWriteMax || !isExpired(oldest, Idempotency.TimeMs))) return;

    assert(!isSurplus || rows.size > 1, "a single receipt is within the limits (RC5)");
    assert(isSurplus || oldest.ID !== Idempotency.ID, "a write does not expire its own receipt (RC3)");
    if (outlastsResults && !isExpired(oldest, Idempotency.TimeMs)) {
      evictEarly(scope, Index, oldest);
      // The mark now comes first, and has not expired either.
      if (!hasSurplus(scope)) return;
    } else evict(scope, Index, oldest);
  }
}

function hasSurplus(scope: Scope): boolean {
  return receipts.scan(scope).size > receiptsMax || receipts.bytes(scope) > receiptsBytesMax;
}

/** Drops the oldest stored results, and keeps their key. Returns false if there are none. */
function evictResults(scope: Scope, index: number): boolean {
  const oldest = receipts.scanIndex(scope, "withResults").first();
  if (oldest !== undefined) receipts.put(scope, index, { ...oldest, Response: null });
  return oldest !== undefined;
}

/**
 * Evicts the oldest receipt before its time, and moves the mark to it. With index 0, the mark expires first, and is the
 * `first` row if it exists.
 */
function evictEarly(scope: Scope, index: number, first: Receipt): void {
  const mark = first.ID === markId ? first : undefined;
  const oldest =
    mark === undefined
      ? first
      : must(receipts.scanIndex(scope, "byIndex").firstFrom(afterMark), "a receipt is left");
  evict(scope, index, oldest);
  if (mark !== undefined && mark.TimeMs >= oldest.TimeMs) return;

  const after = { ID: markId, Digest: "", TimeMs: oldest.TimeMs, Index: 0, Response: null };
  receipts.replace(scope, { key: markId, index, before: mark, after });
}

function evict(scope: Scope, index: number, receipt: Receipt): void {
  const bytesBefore = receipts.bytes(scope);
  receipts.remove(scope, { key: receipt.ID, index, before: receipt, after: undefined });
  assert(receipts.bytes(scope) <= bytesBefore - overheadBytes, "each eviction frees memory (RC6)");
}

/** Evicts the oldest receipts, by the rules with which the last one was logged. */
export function* shrinkReceipts(scope: Scope, index: number, bytesMax: number): SlicedWork<void> {
  const outlastsResults = lastReceipt(scope)?.OutlastsResults === true;
  while (receipts.bytes(scope) > bytesMax) {
    const oldest = receipts.scanIndex(scope, "byIndex").first();
    if (oldest === undefined) return;
    if (!outlastsResults) evict(scope, index, oldest);
    else if (!evictResults(scope, index)) evictEarly(scope, index, oldest);
    yield;
  }
}

/** Copies the sums, which would otherwise retain the snapshot's buffer. */
export function restoreReceipt(scope: Scope, { Response, ...head }: Receipt): void {
  const Results =
    Response?.Results?.map(({ KV }) => txnResult({ KV: KV && { ...KV, Value: ownedValue(KV.Value) } })) ??
    null;
  receipts.put(scope, 0, { ...head, Response: Response && { ...Response, Results } });
}
