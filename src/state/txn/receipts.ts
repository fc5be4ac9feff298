/**
 * Receipts of the writes that had an idempotency key.
 *
 * Only the leader reads them, before it proposes. They never decide the effect of a command, so a server that keeps
 * none applies the same log to the same data. docs/internals/receipts.md has the invariants.
 */
import type { SlicedWork } from "../../lib/async/sliced-work.ts";
import {
  receiptLifetimeMs,
  receiptResultsBytesMax,
  receiptsBytesMax,
  receiptsMax,
} from "../../domain/kv-limits.ts";
import { assert } from "../../lib/assert.ts";
import type { Receipt, TxnRequest, TxnResponse } from "../../wire/txn/structs.ts";
import type { Scope } from "../store/scope.ts";
import { Table } from "../store/table.ts";
import { ownedValue } from "../kv/tables.ts";
import { txnResult } from "./result.ts";

/** Estimated memory of a receipt, and of each result beside its key. */
const overheadBytes = 224;
/** Fits every safe integer, so that string order equals log order. */
const indexDigits = 16;
/** Keeps the first write after a quiet period short. */
const expiriesPerWriteMax = 1024;

const indexKeyOf = (index: number): string => String(index).padStart(indexDigits, "0");

function resultsBytes(response: TxnResponse | null): number {
  return (response?.Results ?? []).reduce((sum, { KV }) => sum + overheadBytes + (KV?.Key.length ?? 0), 0);
}

export const receipts = new Table<Receipt, never, "byIndex">({
  name: "receipts",
  level: "scope",
  key: ({ ID }) => ID,
  unique: { byIndex: ({ Index }) => indexKeyOf(Index) },
  hasNoLastIndex: true,
  bytesOf: ({ Response }) => overheadBytes + resultsBytes(Response),
});

export function isExpired({ TimeMs }: Receipt, nowMs: number): boolean {
  return nowMs - TimeMs >= receiptLifetimeMs;
}

/** Returns 0 without a receipt. */
export function lastReceiptMs(scope: Scope): number {
  return receipts.scanIndex(scope, "byIndex").lastBefore("9".repeat(indexDigits))?.TimeMs ?? 0;
}

/** Stores the receipt of a committed write, and evicts expired and surplus ones of its namespace. */
export function recordReceipt(
  scope: Scope,
  { Idempotency, Ops }: Pick<TxnRequest, "Idempotency" | "Ops">,
  response: TxnResponse,
): void {
  if (Idempotency === null || response.Errors !== null) return;

  const { Index } = response;
  // A value that was read must not outlive the purge of its key.
  const hasRows = (Ops ?? []).some(({ KV }) => KV === null || KV.Verb.startsWith("get"));
  const Response = hasRows || resultsBytes(response) > receiptResultsBytesMax ? null : response;
  receipts.put(scope, Index, { ...Idempotency, Index, Response });
  assert(
    receipts.find(scope, "byIndex", indexKeyOf(Index))?.ID === Idempotency.ID,
    "a committed write has its receipt (RC3)",
  );

  for (let evicted = 0; ; evicted += 1) {
    const rows = receipts.scanIndex(scope, "byIndex");
    assert(rows.size === receipts.scan(scope).size, "each receipt has a log index of its own (RC4)");
    const oldest = rows.firstFrom("");
    if (oldest === undefined) return;
    const isSurplus = rows.size > receiptsMax || receipts.bytes(scope) > receiptsBytesMax;
    if (!isSurplus && (evicted >= expiriesPerWriteMax || !isExpired(oldest, Idempotency.TimeMs))) return;

    assert(!isSurplus || rows.size > 1, "a single receipt is within the limits (RC5)");
    assert(isSurplus || oldest.ID !== Idempotency.ID, "a write does not expire its own receipt (RC3)");
    evict(scope, Index, oldest);
  }
}

function evict(scope: Scope, index: number, receipt: Receipt): void {
  const bytesBefore = receipts.bytes(scope);
  receipts.delete(scope, index, receipt.ID);
  assert(receipts.bytes(scope) <= bytesBefore - overheadBytes, "each eviction frees memory (RC6)");
}

/** Evicts the oldest receipts. */
export function* shrinkReceipts(scope: Scope, index: number, bytesMax: number): SlicedWork<void> {
  while (receipts.bytes(scope) > bytesMax) {
    const oldest = receipts.scanIndex(scope, "byIndex").firstFrom("");
    if (oldest === undefined) return;
    evict(scope, index, oldest);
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
