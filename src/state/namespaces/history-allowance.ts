/** Ties the size of a namespace's histories and receipts to its quota. */
import type { SlicedWork } from "../../lib/async/sliced-work.ts";
import { healthHistoryLog, shrinkHealthHistory } from "../catalog/health-history.ts";
import { shrinkKeyHistory, shrinkListedHistory, shrinkTransientHistory } from "../kv/history.ts";
import { kvDeletionLog, kvMetadataLog } from "../kv/revision-logs.ts";
import { kvHistoryLog } from "../kv/tables.ts";
import type { Scope } from "../store/scope.ts";
import { receipts, shrinkReceipts } from "../txn/receipts.ts";
import { namespaces } from "./table.ts";
import { transientShare } from "../../domain/kv-history-defaults.ts";

/** The FSM applies these, so a change to them needs a new feature level. */
const allowanceBytesMin = 1024 * 1024;
const bytesPerUnit = { Bytes: 4, Checks: 16 * 1024 } as const;

interface History {
  readonly quota: keyof typeof bytesPerUnit;
  bytes(scope: Scope): number;
  shrink(scope: Scope, index: number, bytesMax: number): SlicedWork<void>;
}

const histories: readonly History[] = [
  { quota: "Bytes", bytes: (scope) => kvHistoryLog.read(scope).bytes, shrink: shrinkKeyHistory },
  {
    quota: "Bytes",
    bytes: (scope) => kvHistoryLog.read(scope).transientBytes / transientShare,
    shrink: (scope, index, bytesMax) => shrinkTransientHistory(scope, index, bytesMax * transientShare),
  },
  {
    quota: "Bytes",
    bytes: (scope) => kvHistoryLog.read(scope).listedBytes,
    // It halves a budget beyond the limit itself.
    shrink: (scope, _, bytesMax) => shrinkListedHistory(scope, 2 * bytesMax),
  },
  { quota: "Bytes", bytes: (scope) => receipts.bytes(scope), shrink: shrinkReceipts },
  {
    quota: "Checks",
    bytes: (scope) => healthHistoryLog.read(scope).bytes,
    shrink: (scope, _, bytesMax) => shrinkHealthHistory(scope, bytesMax),
  },
  ...[kvDeletionLog, kvMetadataLog].map((log): History => ({
    quota: "Bytes",
    bytes: (scope) => log.read(scope).bytes,
    shrink: (scope, _, bytesMax) => log.write(scope).shrink(bytesMax),
  })),
];

function allowanceOf(scope: Scope, { quota }: History): number {
  const limit = namespaces.get(scope, scope.namespace)?.Quota?.[quota] ?? 0;
  return limit === 0 ? Infinity : Math.max(allowanceBytesMin, limit * bytesPerUnit[quota]);
}

function isExcessive(scope: Scope, history: History): boolean {
  const allowance = allowanceOf(scope, history);
  return allowance < Infinity && history.bytes(scope) > allowance;
}

/** O(1). Depends on a history only if it has an allowance. */
export function exceedsHistoryAllowance(scope: Scope): boolean {
  return histories.some((history) => isExcessive(scope, history));
}

/** Cuts each history above its allowance to half of it, which amortizes the scan. */
export function* shrinkHistories(scope: Scope, index: number): SlicedWork<void> {
  for (const history of histories) {
    if (isExcessive(scope, history)) yield* history.shrink(scope, index, allowanceOf(scope, history) / 2);
  }
}
